#!/bin/sh
# The entry point of the container image. Arguments that do not name a program are those of `minio`.
set -eu

case "${1:-}" in
  minio | mc | mts | sh | bash | /*) ;;
  *) set -- minio "$@" ;;
esac

# Older compose files select the user with these variables instead of `user:`.
if [ -n "${MINIO_USERNAME:-}" ] && [ -n "${MINIO_GROUPNAME:-}" ]; then
  set -- setpriv --reuid "${MINIO_UID:-1000}" --regid "${MINIO_GID:-1000}" --clear-groups "$@"
  unset MINIO_USERNAME MINIO_GROUPNAME MINIO_UID MINIO_GID
  # The new user cannot read root's home directory. If certificates are mounted there, the server must say so.
  [ -d "${HOME:-}/.minio" ] || export HOME=/
fi

exec "$@"
