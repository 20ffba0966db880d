// @module-tag long
/** Two servers that replicate to each other, under seeded writes on both sides, outages, lost responses and kills. */
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startServer } from '../../../src/server/main/index.js';
import { temporaryFolder, wipe } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { reservePort } from '../../support/ports.js';
import { scaled } from '../../support/soak.js';
import { Link, Site, WAIT } from '../../support/servers/replication-site.js';

const bucket = 'papers';
const STEPS = scaled(100, 240);
const KILL_EVERY = scaled(40, 60);

const step = fc.record({
  side: fc.constantFrom(0, 1),
  action: fc.constantFrom('put', 'put', 'put', 'put', 'mark', 'delete', 'delete', 'tag', 'tag', 'network'),
  key: fc.constantFrom('one', 'two', 'deep/three', 'four'),
  choice: fc.nat(),
});

it(
  'after random changes and network faults, two buckets that replicate to each other have exactly the acknowledged versions that were not deleted, and send no change back and forth',
  { tags: ['long'] },
  async () => {
    using folder = temporaryFolder('convergence');
    const root = folder.toString();
    await using first = await ServerProcess.start([join(root, 'a{1...4}')], { MTS_REQUEST_WORKERS: '2' });
    await using second = await ServerProcess.start([join(root, 'b')]);
    const servers = [first, second] as const;
    const sites = servers.map(({ url }) => new Site({ url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY })) as [
      Site,
      Site,
    ];
    onTestFinished(() => sites.forEach((site) => site.close()));
    await using toSecond = await Link.to(sites[1].address);
    await using toFirst = await Link.to(sites[0].address);
    const links = [toSecond, toFirst] as const;
    for (const site of sites) await site.makeBucket(bucket);
    for (const side of [0, 1] as const) await sites[side].replicate(bucket, links[side].address);

    /** By version ID: the last tag that was set, on whichever side. */
    const alive = new Map<string, string | undefined>();
    const deleted = new Set<string>();
    const seed = fc.readConfigureGlobal().seed ?? 1;
    for (const [index, { side, action, key, choice }] of fc.sample(step, { seed, numRuns: STEPS }).entries()) {
      const site = sites[side];
      const { entries } = await site.s3.listVersions(bucket, { prefix: key });
      // Versions that the other side has deleted are included while they are still listed here.
      const chosen = entries[choice % entries.length];
      if (action === 'put')
        alive.set(await site.put(bucket, key, Buffer.alloc(choice % 5 === 0 ? 300_000 : 50, `${index}`)), undefined);
      else if (action === 'mark') {
        // A key whose latest version is a delete marker gets no second one.
        const id = await site.mark(bucket, key);
        if (id !== '' && !deleted.has(id)) alive.set(id, undefined);
      } else if (action === 'delete' && chosen !== undefined) {
        await site.s3.delete(bucket, key, { versionId: chosen.versionId });
        alive.delete(chosen.versionId);
        deleted.add(chosen.versionId);
      } else if (action === 'tag' && chosen?.isDeleteMarker === false) {
        const tagging = site.tag(bucket, key, chosen.versionId, { step: `${index}` });
        if (alive.has(chosen.versionId)) await tagging.then(() => alive.set(chosen.versionId, `${index}`));
        else await tagging.catch(() => undefined);
      } else if (action === 'network') {
        let count = 0;
        const disposition = (['pass', 'pass', 'cut', 'lose-response', 503] as const)[choice % 5]!;
        links[side].disposition = () => (disposition === 'cut' || ++count % 3 === 0 ? disposition : 'pass');
      }
      if (index % KILL_EVERY === KILL_EVERY - 1) {
        const victim = servers[(index / KILL_EVERY) & 1]!;
        await victim.end('SIGKILL');
        if (index < KILL_EVERY) wipe(join(root, 'a2'));
        await victim.start();
      }
    }

    for (const link of links) link.isDown = false;
    await vi.waitFor(
      async () => {
        for (const site of sites) expect(await site.isDrained(bucket), `seed ${seed}`).toBe(true);
        const contents = await sites[0].contents(bucket);
        expect(await sites[1].contents(bucket), `seed ${seed}`).toEqual(contents);
        expect(new Map(contents.map(({ versionId, tags }) => [versionId, tags?.['step']])), `seed ${seed}`).toEqual(
          alive,
        );
      },
      { ...WAIT, interval: 500 },
    );

    // After a restart each side lists its bucket again, and finds nothing to send but one new object.
    for (const server of servers) await server.end('SIGKILL');
    for (const link of links) link.passed.length = 0;
    await Promise.all(servers.map((server) => server.start()));
    const versionId = await sites[0].put(bucket, 'last');
    for (const site of sites) await expect.poll(() => site.isDrained(bucket), WAIT).toBe(true);
    await expect.poll(() => sites[1].keys(bucket), WAIT).toContain('last');
    expect([...new Set(toSecond.writes), ...toFirst.writes]).toEqual([`PUT /${bucket}/last?versionId=${versionId}`]);
  },
);

it('another node sends the backlog when the sending node is lost', { tags: ['soak'], timeout: 240_000 }, async () => {
  using folder = temporaryFolder('lost-sender');
  const ports = [await reservePort(), await reservePort(), await reservePort()];
  const drives = ports.flatMap((port) =>
    ['a', 'b'].map((name) => `http://127.0.0.1:${port}${join(folder.toString(), `${port}${name}`)}`),
  );
  const nodes = await Promise.all(ports.map((port) => ServerProcess.start(drives, {}, { port })));
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.end('SIGKILL')))));
  await using remote = await startServer();
  const [sender, other] = nodes.map(({ url }) => new Site({ url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY })) as [
    Site,
    Site,
  ];
  const target = new Site(remote);
  onTestFinished(() => [sender, other, target].forEach((site) => site.close()));
  await using link = await Link.to(target.address);
  for (const site of [sender, target]) await site.makeBucket(bucket);
  await sender.replicate(bucket, link.address);

  const sent = await other.put(bucket, 'removed');
  await expect.poll(() => target.keys(bucket), WAIT).toEqual(['removed']);
  link.isDown = true;
  await other.s3.delete(bucket, 'removed', { versionId: sent });
  for (const [index, site] of [sender, other].entries()) await site.put(bucket, `from-${index}`);
  await expect.poll(() => other.targets(bucket), WAIT).toMatchObject([{ online: false, backlog: { count: 3 } }]);
  const [{ node: sending = '' } = {}] = await other.targets(bucket);
  await nodes.find(({ url }) => url === `http://${sending}`)!.end('SIGKILL');
  link.isDown = false;
  await expect.poll(() => target.keys(bucket), WAIT).toEqual(['from-0', 'from-1']);
});
