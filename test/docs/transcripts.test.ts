// @module-tag system
/** The transcripts of the tutorials and of the guides for incidents come from the real program. */
import { expect, it } from 'vitest';
import { startNamedCluster } from '../support/docs/named-cluster.js';
import { Shell } from '../support/docs/transcripts.js';

const runsScripts = true;

const waitFor = (condition: string): string => `until ${condition}; do sleep 1; done`;
const statusShows = (pattern: string): string => waitFor(`mts cluster status local | grep -E '${pattern}'`);
const serve = (drives: string): string =>
  `mts server --address 127.0.0.1:9000 ${drives} >> /mnt/.log 2>&1 & server=$!
  ${waitFor('curl -fs http://127.0.0.1:9000/minio/health/cluster')}`;

it('the tutorials for one server have current transcripts', async () => {
  await using shell = new Shell();
  await shell.follow('docs/getting-started.md', { before: [serve('./data')] });
  await shell.follow('docs/tutorials/restrict-a-user.md', { runsScripts });
  await shell.follow('docs/guides/provisioning.md', { runsScripts });
  await shell.follow('docs/tutorials/back-up-a-directory.md', { runsScripts });
  expect(
    await shell.run(
      'mts cat local/backup/current/beach.jpg "$(mts find local/backup/old --name beach.jpg)" restored/beach.jpg',
    ),
  ).toBe('edited\nbeach\nbeach');
  const changePhotos = `export MC_HOST_s3=http://minioadmin:minioadmin@127.0.0.1:9000
    mkdir -p guide/photos; cd guide; echo beach > photos/beach.jpg
    mts mb s3/media; echo old | mts pipe s3/media/old.jpg`;
  await shell.follow('docs/guides/cli.md', { before: [changePhotos] });
  await shell.follow('docs/guides/convert.md', { before: ['kill $server; wait $server; mv ../data /mnt/old'] });
});

it('the cluster of the tutorial keeps serving while a node is down, and rebuilds a drive', async () => {
  await using shell = new Shell();
  const before = [statusShows('^HEALTHY')];
  await shell.follow('docs/tutorials/cluster.md', { runsScripts, before });
});

it('the README has a current transcript', async () => {
  await using shell = new Shell();
  await shell.run(startNamedCluster(3, 2));
  const corruptOneDisk = `mkdir photos; for n in {1..8}; do head -c 1M /dev/urandom > photos/$n.jpg; done
    mts mb prod/photos; mts mirror photos prod/photos
    for part in /mnt/store3/disk2/photos/*/*/part.1; do echo rot | dd of=$part bs=1 seek=99 conv=notrunc; done
    mts heal -r --scan deep prod
    until mts cluster events --kind problem prod | grep '8 corrupt'; do sleep 1; done`;
  await shell.follow('README.md', { before: [corruptOneDisk] });
});

it('the cluster of the tutorial recovers from the loss of a node', async () => {
  await using shell = new Shell();
  await shell.follow('docs/tutorials/lost-node.md', { runsScripts });
});

it('the guides for incidents have current transcripts', async () => {
  await using shell = new Shell();
  await shell.run(`for n in 1 2 3 4; do mkdir /mnt/drive$n; mount -t tmpfs -o size=10G tmpfs /mnt/drive$n; done
    export MINIO_ROOT_USER=operator MINIO_ROOT_PASSWORD=operator-secret MINIO_SCANNER_CYCLE=1h
    export MC_HOST_local=http://operator:operator-secret@127.0.0.1:9000
    ${serve('/mnt/drive{1...4}')}
    mkdir photos; for name in beach forest; do head -c 5M /dev/urandom > photos/$name.jpg; done
    mts mb local/photos; mts mirror photos local/photos; mts mb --with-versioning local/work
    echo text | mts pipe local/work/report.txt; mts rm local/work/report.txt`);
  await shell.follow('docs/guides/disk-space.md');
  await shell.run(`umount -l /mnt/drive3; rmdir /mnt/drive3; ${statusShows('drive3.*offline')}`);
  await shell.follow('docs/guides/troubleshooting.md');
  await shell.follow('docs/guides/doctor.md', { before: ['mts anonymous set download local/photos'] });
  const replace = `mount --mkdir -t tmpfs -o size=10G tmpfs /mnt/drive3; ${waitFor('mts cluster status local')}`;
  await shell.follow('docs/guides/administration.md', {
    before: ['', `${replace}; rm -r /mnt/drive2/photos/beach.jpg`],
  });
  await shell.follow('docs/guides/losses.md', {
    before: ['rm /mnt/drive{1,2,3}/photos/forest.jpg/*/part.1; ! mts heal -r local/photos'],
  });
  const find = 'kill $server; wait $server; for n in 1 2 3 4; do cp -a /mnt/drive$n /mnt/found$n; done';
  await shell.follow('docs/guides/rescue.md', { before: [find] });
  await shell.run('cmp photos/beach.jpg /mnt/safe/photos/beach.jpg');
});
