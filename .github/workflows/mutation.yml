name: Mutation tests

on:
  schedule:
    - cron: '23 4 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  pit:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: ./mvnw -B -Pmutation -pl tests/mutation -am test
      - if: failure()
        uses: actions/upload-artifact@v4
        with: {name: mutation-reports, path: target/mutation}
