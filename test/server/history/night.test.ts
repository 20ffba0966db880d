import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as sdk from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { localHistory } from '../../../src/cli/offline/index.js';
import { Admin } from '../../../src/shared/client/admin/index.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/index.js';
import type { HistoryEvent } from '../../../src/shared/history/index.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';
import { until } from '../../support/wait.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 10) }, (_, index) => FIRST_SEED + index);
const USER_SECRET = 'secret-of-the-night';
/** Four minutes, because nodes refuse each other if their clocks differ by five minutes or more. */
const CLOCK_BEHIND_MS = 240_000;

function ownClient(node: TestNode, accessKey = ACCESS_KEY, secretKey = SECRET_KEY): S3 {
  return new S3({ name: 'n', url: node.url, accessKey, secretKey, api: 's3v4', path: 'on', source: 'server' });
}

function sdkClient(node: TestNode, accessKeyId: string): sdk.S3Client {
  const credentials = { accessKeyId, secretAccessKey: USER_SECRET };
  return new sdk.S3Client({ endpoint: node.url, region: 'us-east-1', forcePathStyle: true, credentials });
}

/**
 * Converts an event to the lines that `Night.diary` must have for it. Slow drives and nodes are left out, because a
 * busy machine can cause them.
 */
function linesOf(event: HistoryEvent): string[] {
  switch (event.kind) {
    case 'admin':
      return [
        `${event.user} ${event.action} ${event.bucket ?? event.details['user']} ${event.details['public'] ?? ''}`,
      ];
    case 'objects':
      return [`${event.user} deleted ${event.count} in ${event.bucket}/${event.prefix}`];
    case 'node':
      return [`${event.node} ${event.action}`];
    case 'job':
      // The server decides whether a drive that was away needs a rebuild.
      return event.jobKind === 'heal' ? [] : [event.description];
    case 'problem':
      if (event.check !== 'clock' && (event.severity === 'warning' || ['space', 'inodes'].includes(event.check)))
        return [];
      return [`${event.check} ${event.subject} ${event.endMs === undefined ? 'lasts' : 'ended'}`];
  }
}

const summary = (events: readonly HistoryEvent[]): string[] => events.flatMap(linesOf).sort();

/** Causes faults and changes in a cluster, and lists in `diary` what the history must say about them. */
class Night {
  readonly diary: string[] = [];
  #names = 0;

  constructor(
    readonly cluster: TestCluster,
    readonly random: Random,
  ) {}

  nameOf = (node: TestNode): string => `${node.host}:${this.cluster.port}`;
  anyNode = (): TestNode => this.random.pick(this.cluster.nodes);

  async events(node = this.anyNode()): Promise<readonly HistoryEvent[]> {
    return (await new Admin(ownClient(node)).history({})).events;
  }

  onDrives = async (): Promise<readonly HistoryEvent[]> =>
    (
      await localHistory(
        this.cluster.nodes.flatMap(({ drives }) => drives),
        {},
      )
    ).events;

  /** Waits until the history on the drives has exactly the lines of `diary` and of `more`. */
  async recorded(...more: string[]): Promise<void> {
    const wanted = [...this.diary, ...more].sort();
    await expect.poll(async () => summary(await this.onDrives()), { timeout: 60_000, interval: 200 }).toEqual(wanted);
  }

  async setUp(): Promise<void> {
    const { users, policies, accessKeys } = new Identities(ownClient(this.anyNode()));
    for (const user of ['ada', 'cleaner']) {
      await users.put(user, USER_SECRET, undefined);
      await policies.attach(['readwrite'], { user });
      await accessKeys.create({ targetUser: user, accessKey: `${user}-key`, secretKey: USER_SECRET });
      for (const action of ['AddUser', 'AttachPolicy', 'AddServiceAccount'])
        this.diary.push(`${ACCESS_KEY} ${action} ${user} `);
    }
  }

  /** A new bucket of a user, who signs with their own key or an access key. */
  async bucket(): Promise<{ user: string; Bucket: string; client: () => sdk.S3Client }> {
    const user = this.random.pick(['ada', 'cleaner']);
    const key = this.random.pick([user, `${user}-key`]);
    const client = (): sdk.S3Client => sdkClient(this.anyNode(), key);
    const Bucket = `bucket-${++this.#names}`;
    await client().send(new sdk.CreateBucketCommand({ Bucket }));
    this.diary.push(`${user} CreateBucket ${Bucket} `);
    return { user, Bucket, client };
  }

  publish = async (): Promise<void> => {
    const { user, Bucket, client } = await this.bucket();
    const [Action, access] = this.random.pick([
      ['s3:GetObject', 'read'],
      ['s3:PutObject', 'write'],
      ['s3:*', 'read-write'],
    ]);
    const Statement = [{ Effect: 'Allow', Principal: '*', Action, Resource: `arn:aws:s3:::${Bucket}/*` }];
    const Policy = JSON.stringify({ Version: '2012-10-17', Statement });
    await expect(client().send(new sdk.PutBucketPolicyCommand({ Bucket, Policy: '{' }))).rejects.toThrow();
    await client().send(new sdk.PutBucketPolicyCommand({ Bucket, Policy }));
    this.diary.push(`${user} PutBucketPolicy ${Bucket} ${access}`);
  };

  delete = async (): Promise<void> => {
    const { user, Bucket, client } = await this.bucket();
    for (const folder of ['invoices/2024/', 'tmp/']) {
      const keys = Array.from({ length: this.random.pick([3, 5, 8]) }, (_, index) => `${folder}${index}`);
      await Promise.all(keys.map((Key) => client().send(new sdk.PutObjectCommand({ Bucket, Key, Body: 'x' }))));
      for (const Key of [...keys.slice(0, 2), `${folder}absent`])
        await client().send(new sdk.DeleteObjectCommand({ Bucket, Key }));
      const Objects = keys.slice(2).map((Key) => ({ Key }));
      await client().send(new sdk.DeleteObjectsCommand({ Bucket, Delete: { Objects } }));
      this.diary.push(`${user} deleted ${keys.length} in ${Bucket}/${folder}`);
    }
  };

  unplug = async (): Promise<void> => {
    const node = this.anyNode();
    const number = this.random.pick([1, 2]);
    const problem = `drives ${node.url}${node.drive(number)}`;
    const away = node.rename(number, 'unplugged');
    await this.recorded(`${problem} lasts`);
    renameSync(away, node.drive(number));
    this.diary.push(`${problem} ended`);
  };

  async outage(how: 'kill' | 'stop'): Promise<void> {
    const node = this.anyNode();
    const name = this.nameOf(node);
    await node[how]();
    if (how === 'stop') this.diary.push(`${name} stop`);
    await this.recorded(`nodes ${name} lasts`);
    const other = this.cluster.nodes.find((one) => one !== node)!;
    expect((await new Admin(ownClient(other)).history({})).unreachable).toMatchObject([{ node: name }]);
    await node.start();
    await Promise.all(this.cluster.nodes.map((one) => one.seesOthers()));
    this.diary.push(`nodes ${name} ended`, `${name} start`, ...(how === 'kill' ? [`${name} unclean-end`] : []));
  }
}

it.each(SEEDS)(
  'after a series of random faults and changes, the cluster history lists each event once, whether it is read from any node or from the drives (seed %i)',
  { tags: ['long'], timeout: 400_000 },
  async (seed) => {
    const random = new Random(String(seed));
    await using cluster = await TestCluster.prepare({ nodes: 4, drivesPerNode: 2, setsClocks: true });
    const night = new Night(cluster, random);
    const late = night.anyNode();
    late.setClock(-CLOCK_BEHIND_MS);
    const beganMs = Date.now();
    await cluster.startAll();
    await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
    night.diary.push(
      ...cluster.nodes.map((node) => `${night.nameOf(node)} start`),
      `clock ${night.nameOf(late)} lasts`,
    );
    await night.setUp();
    const steps = [night.publish, night.delete, night.unplug, () => night.outage('kill'), () => night.outage('stop')];
    for (const step of random.shuffled(steps)) {
      await night.recorded();
      await step();
    }
    await night.recorded();

    const diary = [...night.diary].sort();
    for (const node of cluster.nodes) expect(summary(await night.events(node))).toEqual(diary);
    const events = await night.events(late);
    expect(events.filter(({ startMs }) => startMs < beganMs - 1000 || startMs > Date.now() + 1000)).toEqual([]);
    expect(events.filter((one) => ['admin', 'objects'].includes(one.kind) && !one.address?.startsWith('127.'))).toEqual(
      [],
    );
    const { problems = [], samples = [] } = (await new Admin(ownClient(late)).info()).mts?.history ?? {};
    expect(summary(problems)).toEqual(diary.filter((line) => /(lasts|ended)$/.test(line)));
    await until(async () => samples.length > 0 || (await localHistory(late.drives, {})).samples.length > 0, 'a sample');

    // A drive that was unplugged catches up some time after its return. Until then, its node has only one copy.
    const hasTwoCopies = async ({ drives }: TestNode): Promise<boolean> => {
      const [first, second] = await Promise.all(drives.map((drive) => localHistory([drive], {})));
      return isDeepStrictEqual(first?.events, second?.events);
    };
    for (const node of cluster.nodes) await until(() => hasTwoCopies(node), `both drives of ${node.host} are equal`);

    await Promise.all(cluster.nodes.map((node) => node.kill()));
    // The first half of each file is overwritten on one drive, and the second half is torn off on the other.
    for (const node of cluster.nodes)
      for (const [index, drive] of node.drives.entries()) {
        const folder = join(drive, '.minio.sys/mts/history');
        for (const name of readdirSync(folder)) {
          const bytes = readFileSync(join(folder, name));
          expect(bytes.toString()).not.toMatch(new RegExp(`${USER_SECRET}|${SECRET_KEY}|Statement`));
          const middle = bytes.lastIndexOf('\n', bytes.length / 2) + 1;
          if (index === 0) bytes.fill('?', 0, Math.max(0, middle - 1));
          writeFileSync(join(folder, name), index === 0 ? bytes : bytes.subarray(0, middle + 20));
        }
      }
    expect(summary(await night.onDrives())).toEqual(diary);
  },
);
