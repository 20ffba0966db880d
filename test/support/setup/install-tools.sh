#!/usr/bin/env bash
# Installs the clients that the tests drive the server with, where they are missing. --packages installs only Debian's.
set -euo pipefail
missing=()
need() { command -v "$1" >/dev/null 2>&1 || missing+=("$2"); }
need rclone rclone
need rsync rsync
need s3cmd s3cmd
need restic restic
need tmux tmux
need curl curl
need python3 python3
need ip iproute2
need tcpdump tcpdump
need chromium chromium
# Optional; Ubuntu has no such package.
if grep -qs '^ID=debian' /etc/os-release; then need chromium-headless-shell chromium-headless-shell; fi
need systemd-analyze systemd
# In /usr/sbin, which is not on every user's path.
[ -x /usr/sbin/sshd ] || missing+=(openssh-server)
[ -x /usr/sbin/nginx ] || missing+=(nginx-light)
[ -x /usr/sbin/slapd ] || missing+=(slapd)
[ -x /usr/sbin/squid ] || missing+=(squid)
need redis-server redis-server
[ -x /usr/sbin/mariadbd ] || missing+=(mariadb-server)
[ -d /usr/lib/postgresql ] || missing+=(postgresql)
need ssh-keygen openssh-client
need openssl openssl
[ -x /usr/sbin/mkfs.xfs ] || missing+=(xfsprogs)
[ -x /usr/sbin/mkfs.ext4 ] || missing+=(e2fsprogs)
[ -x /usr/sbin/mkfs.exfat ] || missing+=(exfatprogs)
[ -x /usr/sbin/mount.exfat-fuse ] || missing+=(exfat-fuse)
need mergerfs mergerfs
[ -x /usr/lib/rabbitmq/bin/rabbitmq-server ] || missing+=(rabbitmq-server)
need nats-server nats-server
need radosgw radosgw
need ceph-mon ceph-mon
need ceph-osd ceph-osd
need promtool prometheus
[ -x /usr/sbin/mosquitto ] || missing+=(mosquitto)
if [ "${#missing[@]}" -gt 0 ]; then
  if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null 2>&1; then
    echo "The tests need these packages, please install them: ${missing[*]}" >&2
    exit 1
  fi
  export DEBIAN_FRONTEND=noninteractive
  # Tests start services themselves, with folders of their own.
  policy=/usr/sbin/policy-rc.d
  [ -e "$policy" ] || { printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod +x "$policy" && trap 'rm -f "$policy"' EXIT; }
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
fi
[ "${1:-}" != --packages ] || exit 0
# Programs that Debian lacks. Without micromamba, Maven or Go, their tests are skipped.
services=$PWD/node_modules/.cache/test-services
mkdir -p "$services"
from_pip() {
  # An environment of their own: the system's Python may refuse packages from pip.
  venv=node_modules/.cache/test-python
  if ! [ "$venv/installed" -nt test/support/setup/requirements.txt ]; then
    python3 -m venv "$venv" || { apt-get update -qq && apt-get install -y -qq python3-venv >/dev/null && python3 -m venv "$venv"; }
    "$venv/bin/pip" install --quiet --no-compile --no-deps --disable-pip-version-check --requirement test/support/setup/requirements.txt
    touch "$venv/installed"
  fi
}
from_conda() {
  if command -v micromamba >/dev/null 2>&1 && ! [ -x "$services/seaweedfs/bin/weed" ]; then
    micromamba create --quiet --yes --prefix "$services/seaweedfs" --channel conda-forge seaweedfs=4.18 >/dev/null
  fi
  linters=$PWD/node_modules/.cache/test-linters
  if command -v micromamba >/dev/null 2>&1 && ! [ -x "$linters/bin/helm" ]; then
    micromamba create --quiet --yes --prefix "$linters" --channel conda-forge kubernetes-helm=4.2.0 actionlint=1.7.12 >/dev/null
  fi
}
from_maven() {
  # A download does not repay the optimizing compiler.
  export MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1"
  kafka=test/support/services/kafka.pom.xml
  if command -v mvn >/dev/null 2>&1 && ! [ "$services/kafka" -nt "$kafka" ]; then
    mvn --quiet --batch-mode --file "$kafka" org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies \
      -DincludeScope=runtime "-DoutputDirectory=$services/kafka"
    touch "$services/kafka"
  fi
  if command -v mvn >/dev/null 2>&1 && ! [ -d "$services/opensearch-2.19.3" ]; then
    # It leaves notes where it stands.
    (cd "$(mktemp -d)" && mvn --quiet --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:unpack \
      -Dartifact=org.opensearch.distribution.integ-test-zip:opensearch:2.19.3:zip "-DoutputDirectory=$services")
  fi
}
from_go() {
  if command -v go >/dev/null 2>&1 && ! [ -x "$services/nsqd" ]; then
    # `go install` takes no module that replaces another.
    nsq=$(go mod download -json github.com/nsqio/nsq@v1.3.0 | sed -n 's/^\t"Dir": "\(.*\)",$/\1/p')
    (cd "$nsq" && GOGC=400 go build -gcflags='all=-N -l -dwarf=false' -ldflags=-w -o "$services/nsqd" ./apps/nsqd)
  fi
}
pids=()
for source in pip conda maven go; do
  "from_$source" &
  pids+=($!)
done
status=0
for pid in "${pids[@]}"; do wait "$pid" || status=$?; done
exit "$status"
