#!/usr/bin/env bash
# Runs the tests against a real MinIO: a sample, or every test with --all. Other arguments go to vitest.
# MTS_MINIO and MTS_MC name the programs, and MTS_OLDER_MINIOS earlier releases, oldest first and separated by colons.
# Without them, conda-forge's builds are installed below node_modules.
set -euo pipefail
cd "$(dirname "$0")/../.."
source test/beside-minio/install.sh
# MinIO and mc must not look for updates.
export MINIO_UPDATE=off MC_UPDATE=off
filter=(--tags-filter='!exhaustive && !soak')
older=(2023.08.23.10.07.06)
if [ "${1:-}" = --all ]; then
  filter=()
  older+=(2024.02.06.21.36.22 2024.12.18.13.15.44)
  shift
fi
if [ "$MTS_MINIO" = "$prefix/bin/minio" ] && [ -z "${MTS_OLDER_MINIOS:-}" ]; then
  for version in "${older[@]}"; do
    install_minio "$prefix-$version" "minio-server=$version"
    export MTS_OLDER_MINIOS=${MTS_OLDER_MINIOS:-}:$prefix-$version/bin/minio
  done
fi
exec npx vitest run --project beside-minio "${filter[@]}" "$@"
