name: Upgrade

on:
  schedule:
    - cron: '23 3 * * 6'
  workflow_dispatch:

permissions:
  contents: read

env:
  # The last release; see RELEASING.md. Without quotes, a commit such as 17e22704 is a number.
  PREVIOUS: 'f9da1e39'

jobs:
  from-last-release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25, cache: maven}
      - name: Build the last release
        run: |
          git worktree add --detach "$RUNNER_TEMP/previous" "$PREVIOUS"
          cd "$RUNNER_TEMP/previous" && ./mvnw -B -q -DskipTests -P-train -pl tempo-app -am package
      - name: Upgrade under load in all three modes, and go back
        run: >
          ./mvnw -B -P-train package -Dtest=UpgradeTest -Dupgrade.back=true
          -Dupgrade.from="$RUNNER_TEMP/previous/tempo-app/target/tempo.jar"
          -Dupgrade.to="$PWD/tempo-app/target/tempo.jar"
