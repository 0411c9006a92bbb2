#!/usr/bin/env bash
# Bundles the web UI whenever one of its sources changes. Needs the libraries and the esbuild that a Maven build of this
# module has unpacked, or the path of another esbuild as its argument.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
unpacked=(target/esbuild-*/package/bin/esbuild*)
esbuild=${1:-${unpacked[0]}}
if [[ ! -x $esbuild || ! -d target/node_modules ]]; then
  echo "watch.sh: esbuild or the libraries are missing; run ./build -pl tempo-ui process-resources first" >&2
  exit 1
fi
output=$PWD/target/classes/io/tempo/ui
stamp=target/watch.stamp
java=$(../.ci/find-jdk)/bin/java
echo "Start a server with -Dtempo.ui.folder=$output, and reload the page after each change."
while true; do
  touch "$stamp"
  "$java" -XX:TieredStopAtLevel=1 build/Bundle.java "$esbuild" target/node_modules src/main/ui "$output" src/test/ui target/ui-tests &&
    echo "$(date +%T) bundled"
  until [[ -n $(find src -newer "$stamp") ]]; do sleep 0.3; done
done
