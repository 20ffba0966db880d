/** A seeded MinIO deployment with years of history, and the clients that go on using it. */
import { createHash } from 'node:crypto';

import { getOrInsert } from '../../src/shared/base/index.js';
import { Admin } from '../../src/shared/client/admin/admin.js';
import { isS3Error, md5Header, readText } from '../../src/shared/client/index.js';
import { generator } from '../support/fuzzing.js';
import { UNPROXIED, type Member } from '../support/models/sites/member.js';
import { oddPolicy, publicPolicy, retentionOf } from '../support/models/sites/documents.js';
import { ModelUser, USER_CHANGES } from '../support/models/sites/users.js';
import { keyOf } from '../support/sites/site.js';

const BUCKETS = ['photos', 'reports', 'uploads'];
const KEYS = ['a.txt', 'b c+ü.txt', 'dir/', 'dir/inner', 'deep/er/', 'deep/er/file'];
const HISTORY_STEPS = 30;

const EXPIRATIONS = [
  '<NoncurrentVersionExpiration><NoncurrentDays>90</NoncurrentDays></NoncurrentVersionExpiration>',
  '<Expiration><Days>400</Days></Expiration><DelMarkerExpiration><Days>7</Days></DelMarkerExpiration>',
  '<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>',
];
const rule = (id: string, prefix: string, actions: string): string =>
  `<Rule><ID>${id}</ID><Status>Enabled</Status><Filter><Prefix>${prefix}</Prefix></Filter>${actions}</Rule>`;

const digest = (content: string): string => createHash('md5').update(content).digest('hex');

export class MessyDeployment {
  readonly log: string[] = [];
  readonly users = ['anna', 'bert', 'cleo'].map((name) => new ModelUser(name));
  /** By `BUCKET/KEY`: what the acknowledged requests have left; undefined after a deletion. */
  readonly expected = new Map<string, { content: string; write: string; tag: string } | undefined>();
  readonly #random: () => number;
  /** By `BUCKET/KEY`: the tags that requests to MinIO have replaced. */
  readonly #replacedOnMinio = new Map<string, string[]>();
  /** MinIO ends the replication of a folder object's deletion by deleting it again, even if it was created since. */
  readonly #foldersDeletedOnMinio = new Set<string>();
  #isBuilt = false;
  #counter = 0;

  constructor(seed: number) {
    this.#random = generator(seed);
  }

  async build(site: Member): Promise<void> {
    for (const bucket of BUCKETS) {
      await site.s3.createBucket(bucket);
      for (let step = 0; step < HISTORY_STEPS; step++)
        await (this.#random() < 0.3 ? this.#configure(site, bucket) : this.use(site, bucket));
    }
    await site.s3.createBucket('full');
    for (const key of ['one', 'two', 'one/below']) await this.#put(site, 'full', key, 100_000);
    await this.#upload(site, 'full', 'parts');
    await new Admin(site.s3).setQuota('full', 150_000);
    await site.makeBucket('records', true);
    for (const days of [undefined, 10, 30]) {
      if (days !== undefined) await site.putDocument('records', '', { 'object-lock': '' }, retentionOf(days));
      await this.#put(site, 'records', this.#pick(['one', 'two']), 100);
    }
    await site.makeBucket('scratch');
    const exclusion = '<Status>Enabled</Status><ExcludedPrefixes><Prefix>tmp/</Prefix></ExcludedPrefixes>';
    if (this.#random() < 0.5)
      await site.putDocument(
        'scratch',
        '',
        { versioning: '' },
        `<VersioningConfiguration>${exclusion}</VersioningConfiguration>`,
      );
    await this.#put(site, 'scratch', 'tmp/one', 100);
    await this.#upload(site, 'scratch', 'tmp/parts');
    await site.put('scratch', 'expired/one');
    await this.#setRules(
      site,
      'scratch',
      rule('past', 'expired/', '<Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>'),
    );
    for (const user of this.users) await user.create(site);
    for (let step = 0; step < 4; step++) await this.changeUser(site);
    await site.admin('PUT', 'add-canned-policy', { name: 'teams' }, Buffer.from(JSON.stringify(oddPolicy('photos'))));
    await site.iam.users.add('dora', keyOf('dora').secretKey);
    await site.iam.policies.attach(['teams'], { user: 'dora' });
    await site.iam.accessKeys.create({ ...keyOf('dora-key'), targetUser: 'dora', policy: oddPolicy('photos') });
    this.#isBuilt = true;
  }

  async changeUser(site: Member): Promise<void> {
    this.log.push(`${site.name}: ${await this.#pick(this.users).change(site, this.#pick(USER_CHANGES))}`);
  }

  /** One request of a client. */
  async use(site: Member, bucket = this.#pick(BUCKETS)): Promise<void> {
    const key = this.#pick(KEYS);
    const current = this.expected.get(`${bucket}/${key}`);
    const action = current === undefined ? 'put' : this.#pick(['put', 'put', 'tag', 'tag', 'untag', 'delete']);
    this.log.push(`${site.name}: ${action} ${bucket}/${key} ${this.#counter + 1}`);
    if (current?.tag && !site.isMts) getOrInsert(this.#replacedOnMinio, `${bucket}/${key}`, () => []).push(current.tag);
    if (current === undefined || action === 'put')
      return this.#put(site, bucket, key, key.endsWith('/') ? 0 : this.#pick([0, 100, 100, 200_000]));
    if (action === 'delete') {
      await site.s3.delete(bucket, key);
      if (this.#isBuilt && !site.isMts && key.endsWith('/')) this.#foldersDeletedOnMinio.add(`${bucket}/${key}`);
      return void this.expected.set(`${bucket}/${key}`, undefined);
    }
    current.tag = action === 'tag' ? `t${++this.#counter}` : '';
    const document = `<Tagging><TagSet><Tag><Key>state</Key><Value>${current.tag}</Value></Tag></TagSet></Tagging>`;
    const query = { tagging: '' };
    try {
      await (action === 'tag'
        ? site.putDocument(bucket, key, query, document)
        : site.call({ method: 'DELETE', bucket, key, query }));
    } catch (error) {
      if (!isS3Error(error, 'NoSuchKey') || !this.#foldersDeletedOnMinio.has(`${bucket}/${key}`)) throw error;
      this.expected.set(`${bucket}/${key}`, undefined);
    }
  }

  /**
   * Updates `expected` for the two kinds of writes that MinIO undoes by itself: tag changes and re-created folder
   * objects. The migration guide warns of both.
   */
  async adoptLosses(minio: Member): Promise<void> {
    if (this.#replacedOnMinio.size + this.#foldersDeletedOnMinio.size === 0) return;
    for (const [path, found] of await this.read(minio)) {
      const expected = this.expected.get(path);
      // After replicating a version, MinIO stores the tags that the version had when its replication began.
      if (expected && found && this.#replacedOnMinio.get(path)?.includes(found.tag)) expected.tag = found.tag;
      if (found === undefined && this.#foldersDeletedOnMinio.has(path)) this.expected.set(path, undefined);
    }
    this.#replacedOnMinio.clear();
    this.#foldersDeletedOnMinio.clear();
  }

  /** Reads the objects that a site stores itself, without proxying to its peer, in the form of `expected`. */
  async read(site: Member): Promise<MessyDeployment['expected']> {
    const found: MessyDeployment['expected'] = new Map();
    for (const path of this.expected.keys()) {
      const [bucket = '', key = ''] = path.split(/\/(.*)/);
      try {
        const { body, headers } = await site.s3.get(bucket, key, { headers: UNPROXIED });
        const content = digest(await readText(body));
        found.set(path, {
          content,
          write: String(headers['x-amz-meta-write']),
          tag: (await site.s3.tagsOf(bucket, key))['state'] ?? '',
        });
      } catch (error) {
        if (!isS3Error(error, 'NoSuchKey')) throw error;
        found.set(path, undefined);
      }
    }
    return found;
  }

  async #put(site: Member, bucket: string, key: string, size: number): Promise<void> {
    const write = String(++this.#counter);
    const content = ''.padEnd(size, `${write} `);
    await site.put(bucket, key, content, { 'x-amz-meta-write': write, ...md5Header(Buffer.from(content)) });
    this.expected.set(`${bucket}/${key}`, { content: digest(content), write, tag: '' });
  }

  async #upload({ s3 }: Member, bucket: string, key: string): Promise<void> {
    const contents = ['x'.repeat(5 << 20), 'rest'];
    const id = await s3.createUpload(bucket, key, { headers: { 'x-amz-meta-write': 'parts' } });
    const parts = [];
    for (const [index, content] of contents.entries())
      parts.push({
        partNumber: index + 1,
        etag: (await s3.uploadPart(bucket, key, id, index + 1, Buffer.from(content))).etag,
      });
    await s3.completeUpload(bucket, key, id, parts);
    this.expected.set(`${bucket}/${key}`, { content: digest(contents.join('')), write: 'parts', tag: '' });
  }

  #setRules(site: Member, bucket: string, rules: string): Promise<void> {
    return site.putDocument(bucket, '', { lifecycle: '' }, `<LifecycleConfiguration>${rules}</LifecycleConfiguration>`);
  }

  async #configure(site: Member, bucket: string): Promise<void> {
    const tags = `<Tagging><TagSet><Tag><Key>n</Key><Value>${this.#counter}</Value></Tag></TagSet></Tagging>`;
    const changes: Readonly<Record<string, () => Promise<unknown>>> = {
      enable: () => site.s3.setVersioning(bucket, 'Enabled'),
      suspend: () => site.s3.setVersioning(bucket, 'Suspended'),
      encrypt: () => site.s3.setEncryption(bucket, { algorithm: 'AES256' }),
      quota: () => new Admin(site.s3).setQuota(bucket, this.#pick([0, 1e9])),
      tags: () => site.putDocument(bucket, '', { tagging: '' }, tags),
      policy: () =>
        site.putDocument(
          bucket,
          '',
          { policy: '' },
          this.#pick([publicPolicy(bucket), JSON.stringify(oddPolicy(bucket, { Principal: '*' }))]),
        ),
      lifecycle: () =>
        this.#setRules(site, bucket, ['dir', 'old'].map((id) => rule(id, `${id}/`, this.#pick(EXPIRATIONS))).join('')),
      clear: () =>
        site.call({
          method: 'DELETE',
          bucket,
          query: { [this.#pick(['encryption', 'policy', 'lifecycle', 'tagging'])]: '' },
        }),
    };
    const [name, change] = this.#pick(Object.entries(changes));
    this.log.push(`${name} ${bucket}`);
    await change();
  }

  #pick<const Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}
