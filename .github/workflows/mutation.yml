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
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: ./mvnw -B -Pmutation -pl tests/mutation -am test
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: mutation-reports, path: target/mutation}
