/** A cluster with the host names and paths of a real one, for the README's transcript and images. */

export const STORE_KEYS = { accessKey: 'operator', secretKey: 'operator-secret' };
export const STORE_URL = `http://${STORE_KEYS.accessKey}:${STORE_KEYS.secretKey}@store1.example.net:9000`;

/**
 * A bash script for a shell with its own network, mounts and `/mnt`. It starts the nodes, whose process IDs are then in
 * `pid`, and waits until the alias `prod` is healthy. Each node has its own mounts, so that all use the same paths.
 */
export const startNamedCluster = (nodes: number, drives: number): string => `
for n in {1..${nodes}}; do echo "127.0.0.$n store$n.example.net"; done > /mnt/.hosts
echo '127.0.0.1 localhost' >> /mnt/.hosts; mount --bind /mnt/.hosts /etc/hosts
mkdir /mnt/disk{1..${drives}}
export MINIO_ROOT_USER=${STORE_KEYS.accessKey} MINIO_ROOT_PASSWORD=${STORE_KEYS.secretKey} MC_HOST_prod=${STORE_URL}
for n in {1..${nodes}}; do
  MINIO_VOLUMES='http://store{1...${nodes}}.example.net:9000/mnt/disk{1...${drives}}' unshare --mount bash -c \
    'for disk in /mnt/disk*; do mount -t tmpfs -o size=4T tmpfs $disk; done; exec mts server --address $0' \
    store$n.example.net:9000 >> /mnt/.log 2>&1 &
  pid[$n]=$!
done
until mts cluster status prod > /dev/null 2>&1; do sleep 1; done`;
