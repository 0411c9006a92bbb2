name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # .ci/run installs Debian's packages, as root. Tests keep their folders in /dev/shm.
    container:
      image: debian:bookworm
      options: --init --shm-size=4g
    steps:
      - run: apt-get -q update && apt-get -q install -y --no-install-recommends ca-certificates curl git unzip
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the linter compares with the first release
      # The JDK of tests/integration/cost-budgets.txt. On any other, a change in allocation fails nothing.
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: '25.0.3', cache: maven}
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: azure/setup-helm@v4
      - uses: actions/setup-go@v6
        with: {go-version: stable, cache: false}
      - run: GOBIN=/usr/local/bin go install github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.3
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - name: Tests that need Docker
        run: >
          ./mvnw -B package -pl tests/servers/kafka,tests/servers/s3proxy,tests/integration -am -Ddocker=required
          -Dtest='Minio*Test,Container*Test'
      - name: Image
        run: |
          docker build -f docker/Dockerfile --build-arg REVISION="${GITHUB_SHA::8}" -t tempo .
          docker run --rm tempo -version
