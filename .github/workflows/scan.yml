name: Vulnerabilities

on:
  schedule:
    - cron: '17 5 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: ./mvnw -B -q -DskipTests -P-train -pl tempo-app -am package
      # The action scans folders, not files.
      - run: install -D tempo-app/target/tempo.jar target/scan/tempo.jar
      - uses: anchore/scan-action@v7
        with: {path: target/scan, severity-cutoff: high, output-format: table}
