name: Hosts

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  names-and-faults:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: |
          sudo apt-get -q update
          sudo apt-get -q install -y --no-install-recommends iproute2 nftables haproxy
          sudo .ci/install-prometheus
      - run: ./mvnw -B -q -DskipTests -P-train package
      # Ubuntu does not allow unprivileged user namespaces.
      - run: sudo JAVA_HOME="$JAVA_HOME" tests/hosts/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: hosts-logs, path: tests/hosts/target/logs}
