name: Model test

on:
  schedule:
    - cron: '41 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  fresh-seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: >
          ./mvnw -B -pl tests/integration -am test -Dtest='LifecycleModelTest#freshSeeds'
          -Dtest.seed=random -Dmodel.minutes=60
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: model-test-log, path: tests/integration/target/model-*.log}

  planted-bugs:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: ./mvnw -B -q -DskipTests -P-train package
      - run: tests/planted/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: planted-bugs-logs, path: target/planted-bugs/*/*/test.log}
