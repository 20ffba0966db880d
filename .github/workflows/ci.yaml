# Tests every change, and fresh seeds every night. A tag vX.Y.Z also creates a draft release; see CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 2 * * *'

permissions:
  contents: read

jobs:
  # The suites of .ci/run, in parallel.
  test:
    name: ${{ matrix.suite }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - suite: lint
            run: git diff --exit-code oclif.manifest.json && npm run lint
          - suite: quick
            run: npm test
            nightly: MTS_TEST_SOAK=1 npm run test:node24
          - suite: rest
            tools: true
            run: npm run test:rest
            nightly: MTS_TEST_SOAK=1 npx vitest run --tags-filter='(long || system || soak) && !runtimes'
          - suite: runtimes
            run: npm run test:runtimes
            nightly: MTS_TEST_SOAK=1 npm run test:runtimes
          - suite: minio
            tools: true
            run: npm run test:minio
            nightly: MTS_TEST_SOAK=1 npm run test:minio -- --all --tags-filter='!exhaustive' && npm run test:soak -- --minutes 60
          - suite: release
            tools: true
            run: npm run test:release
            nightly: MTS_TEST_SOAK=1 MTS_TEST_RELEASE=1 npx vitest run --project release
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 350 || 50 }}
    # The system tests install Debian packages, and create namespaces and mounts as root. Their overlay mounts need a /tmp
    # that is not itself on an overlay.
    container:
      image: node:20-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The upgrade test builds the preceding release from the history.
          fetch-depth: 0
      - if: matrix.tools
        uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - if: matrix.tools
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: chmod 1777 /tmp && git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci --ignore-scripts && npm run build
      - if: matrix.tools
        run: |
          apt-get update && apt-get install -y --no-install-recommends maven
          bash test/support/setup/install-tools.sh
      - run: ${{ matrix.run }}
        env:
          MTS_TEST_NO_SKIPS: '1'
      - if: github.event_name == 'schedule' && matrix.nightly
        run: ${{ matrix.nightly }}

  build:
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
      - name: Download the release's Node.js from nodejs.org
        shell: bash
        working-directory: ${{ runner.temp }}
        run: |
          url=https://nodejs.org/dist/v$(cat "$GITHUB_WORKSPACE/.node-version")
          curl -fsS "$url/SHASUMS256.txt" | grep -E -- "-(linux-$ARCH.tar.xz|win-x64.zip)$" > node.sha256
          while read -r _ file; do curl -fsSO "$url/$file"; done < node.sha256
          sha256sum --check node.sha256
          tar -xf node-*.tar.xz && mv node-*-linux-"$ARCH" node-linux
          unzip -q node-*.zip && mv node-*-win-x64 node-windows
          echo "$PWD/node-linux/bin" >> "$GITHUB_PATH"
      - name: Check that the tag names the package's version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm ci --ignore-scripts
      - if: matrix.arch == 'x64'
        run: npm run release -- --windows "$RUNNER_TEMP/node-windows/node.exe"
      - if: matrix.arch != 'x64'
        run: npm run release
      - name: Build the image
        run: docker build --file deploy/Dockerfile --tag mts .
      - name: Copy a file with the executable to a server in the image
        timeout-minutes: 5
        env:
          MINIO_ROOT_USER: operator
          MINIO_ROOT_PASSWORD: operator-secret
          MC_HOST_image: http://operator:operator-secret@127.0.0.1:9000
        run: |
          docker run --detach --publish 127.0.0.1:9000:9000 --env MINIO_ROOT_USER --env MINIO_ROOT_PASSWORD mts
          mts=release/mts-linux-$ARCH
          "$mts" ready image
          "$mts" mb image/files
          "$mts" cp "$mts" image/files/mts
          "$mts" cat image/files/mts | cmp - "$mts"
      - name: Add the image to the release
        if: github.ref_type == 'tag'
        run: |
          version=${GITHUB_REF_NAME#v}
          docker tag mts "mts:$version"
          docker save "mts:$version" | gzip > "release/mts-image-$version-$ARCH.tar.gz"
      - uses: actions/upload-artifact@v4
        with:
          name: release-${{ matrix.arch }}
          path: release/
          if-no-files-found: error
          retention-days: 7

  platforms:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-2025, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
      - run: npm ci --ignore-scripts && npm run build
      - run: npm run test:platform
      - if: runner.os == 'Windows'
        uses: actions/download-artifact@v4
        with:
          name: release-x64
          path: release
      - name: Test the executable
        if: runner.os == 'Windows'
        env:
          MTS_EXECUTABLE: ${{ github.workspace }}/release/mts-windows-x64.exe
        run: npm run test:platform

  # Exceptions are in .grype.yaml.
  vulnerabilities:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: linux, arch: x64 }
          - { system: linux, arch: arm64 }
          - { system: windows, arch: x64 }
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: release-${{ matrix.arch }}
          path: release
      - uses: anchore/scan-action@v6
        with:
          sbom: release/sbom-${{ matrix.system }}-${{ matrix.arch }}.cdx.json
          fail-build: true
          severity-cutoff: medium
          output-format: table

  # Publishes the manual. In the repository's settings, the source of GitHub Pages must be "GitHub Actions".
  site:
    if: github.event_name == 'push' && github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    concurrency: pages
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version-file: .node-version
      - uses: actions/configure-pages@v5
        id: pages
      - run: npm run docs:site
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v3
        with:
          path: site/dist
      - uses: actions/deploy-pages@v4
        id: deployment

  draft:
    if: github.ref_type == 'tag'
    needs: [test, platforms, vulnerabilities]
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
