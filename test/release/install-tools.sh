#!/usr/bin/env bash
# Installs MinIO, Helm, Wine, and the Node.js binaries from which the release tests build executables. Never publish those.
set -euo pipefail
cache=$PWD/node_modules/.cache
source test/beside-minio/install.sh
[ -x "$cache/test-linters/bin/helm" ] && command -v systemctl >/dev/null || bash test/support/setup/install-tools.sh

bash test/runtimes/with-node.sh "$(cat .node-version)" true

# Node.js 24 does not start under Wine 8, the version in Debian 12.
if ! [ -f "$cache/test-node-windows/node.exe" ]; then
  micromamba create --quiet --yes --prefix "$cache/test-node-windows" --platform win-64 --no-deps \
    --channel conda-forge nodejs=22.22.2 >/dev/null
fi

if ! command -v wine >/dev/null 2>&1; then
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends wine wine64 >/dev/null
fi
