#!/usr/bin/env bash
# Checks the format and the types of the web UI; `check.sh format` formats it first. Needs Node's npx, and the
# libraries that a Maven build of this module has unpacked.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
mode=--check
[[ ${1:-} == format ]] && mode=--write
npx --yes prettier@3.10.3 "$mode" --log-level warn --cache --cache-location target/prettier-cache 'src/**/*.{ts,tsx,css}'
npx --yes --package typescript@7.1.2 tsc -p .
