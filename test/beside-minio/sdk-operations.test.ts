// @module-tag soak
/**
 * Every operation of the AWS SDK has the same status, error code and effect on mts and on MinIO, unless the manual lists
 * the difference. MTS_TEST_SEED selects other signing methods and regions; MTS_TEST_PROGRAM tests another build of mts.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { NO_MINIO_CONSOLE, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { commonInput, CONTENT, inputsOf, type Fixture } from './sdk-inputs.js';
import { OPERATIONS, send, serialize, SIGNINGS, type Reply, type Signing, type Unsigned } from './sdk-requests.js';
import { MINIO } from './servers.js';

const REGION = 'eu-west-1';
const MANUAL = readFileSync(join(import.meta.dirname, '../../docs/reference/s3-compatibility.md'), 'utf8');
const UNSUPPORTED = '501 NotImplemented';

interface Case {
  readonly operation: string;
  readonly name: string;
  readonly signing: Signing;
  readonly region: string;
}

interface Result {
  /** The status and the error code. */
  readonly outcome: string;
  /** The data of GetObject. */
  readonly data: string;
  readonly isChanged: boolean;
  readonly state: string;
}

const valuesOf = (body: string, names: string): string[] =>
  [...body.matchAll(new RegExp(`<(?:${names})>([^<]+)`, 'g'))].map(([, value = '']) => value);
const outcomeOf = ({ status, body }: Reply): string =>
  status < 300 ? String(status) : [status, ...valuesOf(body, 'Code')].join(' ');

/** One server, with a bucket that is replaced whenever a case has changed it. */
class Subject {
  #bucketCount = 0;
  #current: { readonly fixture: Fixture; readonly state: string } | undefined;

  constructor(private readonly port: number) {}

  async run({ operation, name, signing, region }: Case): Promise<Result> {
    const { fixture, state: before } = (this.#current ??= await this.#prepare());
    const { edit, ...input } = inputsOf(fixture)[operation]?.[name] ?? {};
    const request = await serialize(operation, { ...commonInput(fixture), ...input }, edit);
    const reply = await send(this.port, request, region, signing);
    const state = ['GET', 'HEAD'].includes(request.method) ? before : await this.#stateOf(fixture);
    if (state !== before) this.#current = undefined;
    const data = operation === 'GetObject' && reply.status < 300 ? reply.body : '';
    return { outcome: outcomeOf(reply), data, isChanged: state !== before, state };
  }

  #send(request: Unsigned): Promise<Reply> {
    return send(this.port, request, REGION);
  }

  async #prepare(): Promise<{ fixture: Fixture; state: string }> {
    const Bucket = `bucket-${++this.#bucketCount}`;
    const path = `/${Bucket}/k`;
    await expect
      .poll(async () => (await this.#send({ method: 'PUT', path: `/${Bucket}` })).status, { timeout: 60_000 })
      .toBe(200);
    const [upload] = await Promise.all([
      this.#send({ method: 'POST', path, query: { uploads: '' } }),
      this.#send({ method: 'PUT', path, body: CONTENT, headers: { 'x-amz-tagging': 'old=tag' } }),
      this.#send({ method: 'PUT', path: `/${Bucket}/100%25`, body: 'percent' }),
    ]);
    const [UploadId = ''] = valuesOf(upload.body, 'UploadId');
    await this.#send({ method: 'PUT', path, query: { partNumber: '1', uploadId: UploadId }, body: CONTENT });
    const fixture = { Bucket, UploadId };
    const state = await this.#stateOf(fixture);
    expect(state).toContain(CONTENT);
    return { fixture, state };
  }

  async #stateOf({ Bucket, UploadId }: Fixture): Promise<string> {
    const read = async (key: string, query: Record<string, string>, names: string): Promise<unknown> => {
      const reply = await this.#send({ method: 'GET', path: `/${Bucket}${key}`, query });
      if (reply.status !== 200) return reply.status;
      return names === '' ? [reply.body, reply.headers['x-amz-meta-owner']] : valuesOf(reply.body, names).sort();
    };
    const parts = await Promise.all([
      read('', { versions: '' }, 'Key|Size'),
      read('', { uploads: '', prefix: 'k' }, 'Key'),
      read('', { versioning: '' }, 'Status'),
      read('', { tagging: '' }, 'Key|Value'),
      read('', { lifecycle: '' }, 'ID|Days'),
      read('', { encryption: '' }, 'SSEAlgorithm'),
      read('', { policy: '' }, 'None'),
      read('/k', {}, ''),
      read('/k', { tagging: '' }, 'Key|Value'),
      read('/k', { uploadId: UploadId }, 'PartNumber|Size'),
    ]);
    return JSON.stringify(parts);
  }
}

/** Each input is signed for the server's region. The first input of each operation is also signed for another. */
function generateCases(): Case[] {
  const inputs = inputsOf({ Bucket: '', UploadId: '' });
  const unsigned = OPERATIONS.flatMap((operation) => {
    const names = Object.keys(inputs[operation] ?? { usual: {} });
    return [
      ...names.map((name) => ({ operation, name, region: REGION })),
      { operation, name: names[0]!, region: 'us-east-1' },
    ];
  });
  const rounds = Array.from({ length: scaled(1, 10) }, () => unsigned).flat();
  const signings = fc.sample(fc.constantFrom(...SIGNINGS), { numRuns: rounds.length, unbiased: true });
  return rounds.map((each, index) => ({ ...each, signing: signings[index]! }));
}

const isSupported = (operation: string): boolean =>
  [operation, operation.replace(/Configuration$/, '')].some((name) => MANUAL.includes(`\n| \`${name}\` | \``));

/** The manual's table of differences: the request, the outcomes on MinIO, and those on mts. */
const DIFFERENCES = (/## Differences from MinIO\n(.*?)\n## /s.exec(MANUAL)?.[1] ?? '')
  .split('\n')
  .map((row) => row.split('|').slice(1, 4));

function isDocumented({ operation, name, region }: Case, mts: Result, minio: Result): boolean {
  const outcomes = (cell: string): string[] => cell.replaceAll('`', '').match(/\b\d{3}(?: [A-Z]\w+)?/g) ?? [];
  return DIFFERENCES.some(
    ([request = '', ofMinio = '', ofMts = '']) =>
      (request.includes(`\`${operation}\``) || request.includes('Any operation')) &&
      request.includes('another region') === (region !== REGION) &&
      request.includes('wrong') === name.includes('wrong') &&
      outcomes(ofMinio).includes(minio.outcome) &&
      outcomes(ofMts).includes(mts.outcome),
  );
}

function isAcceptable(each: Case, mts: Result, minio: Result): boolean {
  if (!mts.outcome.startsWith('2') && mts.isChanged) return false;
  if (!isSupported(each.operation)) {
    const isRegionRefused = each.region !== REGION && mts.outcome === '400 AuthorizationHeaderMalformed';
    return mts.outcome === UNSUPPORTED || isRegionRefused || isDocumented(each, mts, minio);
  }
  if (mts.outcome !== minio.outcome) return isDocumented(each, mts, minio);
  return mts.data === minio.data && mts.state === minio.state;
}

it('responds to every operation of the AWS SDK as MinIO does, or as the manual says', async () => {
  using folder = temporaryFolder('operations');
  const env = {
    ...NO_MINIO_CONSOLE,
    MINIO_CI_CD: '1',
    MINIO_SITE_REGION: REGION,
    MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}`,
  };
  await using ours = await ServerProcess.start([join(String(folder), 'mts')], env);
  await using theirs = await ServerProcess.start([join(String(folder), 'minio')], env, { program: MINIO });
  const subjects = [new Subject(ours.port), new Subject(theirs.port)] as const;
  const differences: string[] = [];
  for (const each of generateCases()) {
    const [mts, minio] = await Promise.all([subjects[0].run(each), subjects[1].run(each)]);
    if (isAcceptable(each, mts, minio)) continue;
    const show = ({ outcome, data, isChanged, state }: Result): string => `${outcome} ${data}${isChanged ? state : ''}`;
    differences.push(`${Object.values(each).join(', ')}: mts ${show(mts)}; MinIO ${show(minio)}`);
  }
  expect(OPERATIONS.length).toBeGreaterThan(100);
  expect(differences.join('\n')).toBe('');
});
