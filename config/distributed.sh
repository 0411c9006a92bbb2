#!/usr/bin/env bash
# Builds the checkout, and runs a Kafka broker and one process of each component on this machine until Ctrl-C.
# Needs about 3 GB of memory, but no Docker. --help lists the options.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
JAVA_HOME=$("$root/.ci/find-jdk")
export JAVA_HOME
java=$JAVA_HOME/bin/java
echo "building; the first time takes a few minutes" >&2
output=$("$root/build" -q -B -DskipTests -P-train \
  -pl tests/servers/kafka,tempo-app,benchmarks -am package 2>&1) || { echo "$output" >&2; exit 1; }
exec "$java" -Xmx64m -jar "$root/benchmarks/target/benchmarks.jar" components --serve \
  --kafka-jars="$root/tests/servers/kafka/target/lib" "$@" -- "$java" -jar "$root/tempo-app/target/tempo.jar"
