#!/bin/sh
# The `minio` command of the container image: mts with the image's defaults.
set -eu

# Docker secrets with the names that MinIO's image reads.
use_file() {
  if [ -z "$(printenv "$1")" ] && { [ -e "/run/secrets/$2" ] || [ -e "$2" ]; }; then export "$1=$2"; fi
}
use_file MINIO_ROOT_USER_FILE access_key
use_file MINIO_ROOT_PASSWORD_FILE secret_key
use_file MINIO_KMS_SECRET_KEY_FILE kms_master_key
use_file MINIO_CONFIG_ENV_FILE config.env

# The default drive; the command line, MINIO_ARGS and MINIO_VOLUMES override it. Earlier images of mts used /data1.
if [ -z "${MINIO_ENDPOINTS:-}" ]; then
  if mountpoint -q /data1; then export MINIO_ENDPOINTS=/data1; else export MINIO_ENDPOINTS=/data; fi
  # Compose files for Bitnami's image mount their volume at or above this directory. A drive in use stays in use.
  bitnami=/bitnami/minio/data
  if [ -d /bitnami ] && [ -d "$MINIO_ENDPOINTS/.minio.sys" ]; then
    echo "mts: the default drive is $MINIO_ENDPOINTS, which holds data. Set MINIO_VOLUMES=$bitnami to use that volume." >&2
  elif [ -d /bitnami ]; then
    export MINIO_ENDPOINTS=$bitnami
  fi
fi

# /config serves users that have no home directory in the image.
if [ -e /config/.minio/certs/public.crt ] && [ ! -e "${HOME:-}/.minio/certs/public.crt" ]; then export HOME=/config; fi

exec /opt/mts/minio "$@"
