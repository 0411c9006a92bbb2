name: Upgrade

on:
  schedule:
    - cron: '23 3 * * 6'
  workflow_dispatch:

permissions:
  contents: read

env:
  # The last release; see RELEASING.md. Without quotes, a commit such as 17e22704 is a number.
  PREVIOUS: 'c0429a57'

jobs:
  from-last-release:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - name: Build the last release
        run: |
          git worktree add --detach "$RUNNER_TEMP/previous" "$PREVIOUS"
          cd "$RUNNER_TEMP/previous" && ./mvnw -B -q -DskipTests -P-train -pl tempo-app -am package
      - run: sudo .ci/install-alertmanager
      - name: Upgrade under load in all three modes, and go back
        run: >
          ./mvnw -B -P-train package -Dtest=UpgradeTest -Dupgrade.back=true
          -Dupgrade.from="$RUNNER_TEMP/previous/tempo-app/target/tempo.jar"
          -Dupgrade.to="$PWD/tempo-app/target/tempo.jar"

  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        helm: [v3.19.0, v4.2.0]
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - uses: azure/setup-helm@v4
        with: {version: '${{ matrix.helm }}'}
      - name: Build both images
        run: |
          git worktree add --detach "$RUNNER_TEMP/previous" "$PREVIOUS"
          docker build -f "$RUNNER_TEMP/previous/docker/Dockerfile" -t tempo:previous "$RUNNER_TEMP/previous"
          docker build -f docker/Dockerfile -t tempo:this .
      - name: Start a cluster, a broker and a bucket
        run: |
          kind create cluster --wait 5m
          kind load docker-image tempo:previous tempo:this
          compose=(docker compose -f docker/compose.distributed.yaml)
          "${compose[@]}" up --wait kafka minio
          "${compose[@]}" run --rm bucket
          for service in kafka minio; do
            docker network connect --alias "$service" kind "$("${compose[@]}" ps --quiet "$service")"
          done
      - name: Upgrade, evict and roll back in all three modes
        env: {BUCKET_ACCESS_KEY: tempo, BUCKET_SECRET_KEY: tempo-secret}
        run: >
          tests/kubernetes/run --context kind-kind --logs target/pod-logs
          --image tempo:this --chart docker/helm
          --previous-image tempo:previous --previous-chart "$RUNNER_TEMP/previous/docker/helm"
          --bucket http://minio:9000/tempo --broker kafka:9092
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: 'pod-logs-helm-${{ matrix.helm }}', path: target/pod-logs}
