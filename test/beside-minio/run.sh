#!/usr/bin/env bash
# Runs the tests against a real MinIO: a sample, or every test with --all. Other arguments go to vitest.
# MTS_MINIO and MTS_MC name the programs. Without them, conda-forge's builds are installed below node_modules.
set -euo pipefail
cd "$(dirname "$0")/../.."
if [ -z "${MTS_MINIO:-}" ] || [ -z "${MTS_MC:-}" ]; then
  prefix=$PWD/node_modules/.cache/test-minio
  if ! [ -x "$prefix/bin/minio" ] || ! [ -x "$prefix/bin/mc" ]; then
    conda=$(command -v micromamba || command -v mamba || command -v conda) || {
      echo "Install micromamba, or set MTS_MINIO and MTS_MC to the paths of minio and mc." >&2
      exit 1
    }
    rm -rf "$prefix"
    "$conda" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
      minio-server=2025.01.20.14.49.07 minio-client=2025.08.13.08.35.41
  fi
  export MTS_MINIO=${MTS_MINIO:-$prefix/bin/minio} MTS_MC=${MTS_MC:-$prefix/bin/mc}
fi
# MinIO and mc must not look for updates.
export MINIO_UPDATE=off MC_UPDATE=off
filter=(--tags-filter='!exhaustive && !soak')
if [ "${1:-}" = --all ]; then
  filter=()
  shift
fi
exec npx vitest run --project beside-minio "${filter[@]}" "$@"
