# Tests every change. A tag vX.Y.Z also builds the release as a draft; see CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The system tests install Debian packages, and create namespaces and mounts as root. Their overlay mounts need a /tmp
    # that is not itself on an overlay.
    container:
      image: node:20-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: chmod 1777 /tmp && apt-get update && apt-get install -y --no-install-recommends maven
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  build:
    if: github.ref_type == 'tag'
    needs: test
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - name: Check that the tag names the package's version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm ci
      - run: npm run release
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --file deploy/Dockerfile --tag "mts:$version" .
          docker save "mts:$version" | gzip > "release/mts-image-$version-$ARCH.tar.gz"
      - name: Copy a file with the executable to a server in the image
        timeout-minutes: 5
        env:
          MC_HOST_image: http://minioadmin:minioadmin@127.0.0.1:9000
        run: |
          docker run --detach --publish 127.0.0.1:9000:9000 "mts:${GITHUB_REF_NAME#v}"
          mts=release/mts-linux-$ARCH
          "$mts" ready image
          "$mts" mb image/files
          "$mts" cp "$mts" image/files/mts
          "$mts" cat image/files/mts | cmp - "$mts"
      - uses: actions/upload-artifact@v4
        with:
          name: release-${{ matrix.arch }}
          path: release/
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          path: artifacts
      - name: Create a draft release with the changelog's section as its notes
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          mkdir release
          cp artifacts/release-arm64/* release/
          cp artifacts/release-x64/* release/
          (cd release && rm SHA256SUMS && sha256sum -- * > ../SHA256SUMS && mv ../SHA256SUMS .)
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { inside = ($2 == version); next } inside' CHANGELOG.md > notes.md
          test -s notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md release/*
