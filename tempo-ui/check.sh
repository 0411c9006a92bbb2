#!/usr/bin/env bash
# Checks the format and the types of the web UI; `check.sh format` formats it first. Needs Node.js 26, and the
# libraries that a Maven build of this module has unpacked.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
version=$(node --version 2> /dev/null) || version=none
[[ $version =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= 26)) || { echo "check.sh needs Node.js 26, found $version" >&2; exit 2; }
mode=--check
[[ ${1:-} == format ]] && mode=--write
npx --yes prettier@3.10.3 "$mode" --log-level warn --cache --cache-location target/prettier-cache 'src/**/*.{ts,tsx,css}'
npx --yes --package typescript@7.1.2 tsc -p .
