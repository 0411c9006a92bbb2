#!/usr/bin/env bash
# Makes the pictures in docs/images anew. Needs chromium and chromium-driver.
# status.png is not among them: it shows config/distributed.sh at 1400 px, a minute after SIGSTOP to the broker.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
./build -B -q test -pl tests/browser -am -Dtest=Screenshots -Dbrowser=required
