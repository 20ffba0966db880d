#!/usr/bin/env bash
# Runs the tests against a real MinIO: a sample, or every test with --all. Other arguments go to vitest.
# MTS_MINIO and MTS_MC name the programs. Without them, conda-forge's builds are installed below node_modules.
set -euo pipefail
cd "$(dirname "$0")/../.."
source test/beside-minio/install.sh
# MinIO and mc must not look for updates.
export MINIO_UPDATE=off MC_UPDATE=off
filter=(--tags-filter='!exhaustive && !soak')
if [ "${1:-}" = --all ]; then
  filter=()
  shift
fi
exec npx vitest run --project beside-minio "${filter[@]}" "$@"
