#!/usr/bin/env bash
# Makes the pictures in docs/images anew. Needs chromium and chromium-driver.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
./build -B -q test -pl tests/browser -am -Dtest=Screenshots -Dbrowser=required
