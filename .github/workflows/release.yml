name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: checks
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - name: Jars, bill of materials and checksums
        run: .ci/package-release "${GITHUB_REF_NAME#v}"
      - name: Image
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          docker build -f docker/Dockerfile --build-arg REVISION="${GITHUB_SHA::8}" -t "$image" .
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker push "$image"
      - name: Draft of the release
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file target/release-notes.md target/release/*
