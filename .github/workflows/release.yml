name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  # On a machine of each architecture: the start-up cache comes from a run of the server, too slow under emulation.
  image:
    needs: checks
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    permissions:
      contents: read
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
      - run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-${{ matrix.arch }}"
          docker build -f docker/Dockerfile --build-arg REVISION="${GITHUB_SHA::8}" -t "$image" .
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker push "$image"

  publish:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - name: Jars, bill of materials and checksums
        run: .ci/package-release "${GITHUB_REF_NAME#v}"
      - name: One image name for both architectures
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - uses: azure/setup-helm@v4
      - name: Helm chart with that image
        run: |
          sed -i "s|repository: tempo$|repository: ghcr.io/${GITHUB_REPOSITORY,,}|" docker/helm/values.yaml
          helm package docker/helm --version "${GITHUB_REF_NAME#v}" --app-version "${GITHUB_REF_NAME#v}" -d target/release
          cd target/release && sha256sum tempo-*.tgz >> SHA256SUMS
      - name: Draft of the release
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file target/release-notes.md target/release/*
