# Source this from the repository's root. Exports MTS_MINIO and MTS_MC, the paths of minio and mc. Unless both are set,
# conda-forge's builds are installed below node_modules.

# install_minio PREFIX PACKAGE... installs packages of conda-forge, unless an earlier run has completed that.
install_minio() {
  local prefix=$1 conda
  shift
  [ -e "$prefix/complete" ] && return
  conda=$(command -v micromamba || command -v mamba || command -v conda) || {
    echo "Install micromamba, or set MTS_MINIO and MTS_MC to the paths of minio and mc." >&2
    exit 1
  }
  rm -rf "$prefix"
  "$conda" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$@" || exit 1
  touch "$prefix/complete"
}

prefix=$PWD/node_modules/.cache/test-minio
if [ -z "${MTS_MINIO:-}" ] || [ -z "${MTS_MC:-}" ]; then
  install_minio "$prefix" minio-server=2025.01.20.14.49.07 minio-client=2025.08.13.08.35.41
  export MTS_MINIO=${MTS_MINIO:-$prefix/bin/minio} MTS_MC=${MTS_MC:-$prefix/bin/mc}
fi
