/** A cluster with the host names and paths of a real one, for the README's transcript and images. */

export const STORE_KEYS = { accessKey: 'operator', secretKey: 'operator-secret' };
export const STORE_URL = `http://${STORE_KEYS.accessKey}:${STORE_KEYS.secretKey}@store1.example.net:9000`;

/**
 * A bash script for a shell with its own network, mounts and `/mnt`. It starts the nodes, whose process IDs are then in
 * `pid`, and waits until the alias `prod` is healthy.
 */
export const startNamedCluster = (nodes: number, drives: number): string => `
for n in {1..${nodes}}; do echo "127.0.0.$n store$n.example.net"; done > /mnt/.hosts
echo '127.0.0.1 localhost' >> /mnt/.hosts; mount --bind /mnt/.hosts /etc/hosts
export MINIO_ROOT_USER=${STORE_KEYS.accessKey} MINIO_ROOT_PASSWORD=${STORE_KEYS.secretKey} MC_HOST_prod=${STORE_URL}
for n in {1..${nodes}}; do for disk in /mnt/store$n/disk{1..${drives}}; do
  mount --mkdir -t tmpfs -o size=4T tmpfs $disk
  volumes+=(http://store$n.example.net:9000$disk)
done; done
for n in {1..${nodes}}; do
  mts server --address store$n.example.net:9000 "\${volumes[@]}" >> /mnt/.log 2>&1 &
  pid[$n]=$!
done
until mts cluster status prod > /dev/null 2>&1; do sleep 1; done`;
