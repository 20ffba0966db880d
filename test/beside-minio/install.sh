# Source this from the repository's root. Exports MTS_MINIO and MTS_MC, the paths of minio and mc. Unless both are set,
# conda-forge's builds are installed below node_modules.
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
