/** Reads what a site holds, through calls that mts and MinIO both have. */
import { isS3Error } from '../../../../src/shared/client/index.js';
import { readZip } from '../../../../src/shared/encoding/index.js';
import { NONE, type State, type Version } from './expected.js';
import type { SiteProcess } from './site-process.js';

interface Account {
  readonly secretKey: string;
  readonly status: string;
  readonly sessionPolicy?: unknown;
}

/** Each document of a history contains one such word, which tells it from all others. */
const markIn = (document: unknown): string => /mark\d+/.exec(JSON.stringify(document ?? ''))?.[0] ?? NONE;

async function identitiesOf(site: SiteProcess): Promise<[string, string][]> {
  const files = new Map((await readZip(await site.iam.export())).map(({ name, bytes }) => [name, bytes]));
  const entries = <Value>(name: string): [string, Value][] =>
    Object.entries(JSON.parse(Buffer.from(files.get(`iam-assets/${name}.json`)!).toString()) as Record<string, Value>);
  return [
    ...[...entries<Account>('users'), ...entries<Account>('svcaccts')].flatMap(
      ([name, account]): [string, string][] => [
        [`secret of ${name}`, account.secretKey],
        [`status of ${name}`, ['on', 'enabled'].includes(account.status) ? 'enabled' : 'disabled'],
        [`limit of ${name}`, markIn(account.sessionPolicy)],
      ],
    ),
    ...entries<{ members: string[] | null }>('groups').flatMap(([group, { members }]) =>
      (members ?? []).map((name): [string, string] => [`group of ${name}`, group]),
    ),
    ...entries<{ policy: string }>('user_mappings').map(([name, { policy }]): [string, string] => [
      `policies of ${name}`,
      // MinIO keeps an empty list as a single comma.
      policy.replace(/^,$/, '') || NONE,
    ]),
    ...entries('policies').map(([name, document]): [string, string] => [`document of ${name}`, markIn(document)]),
  ];
}

async function bucketsOf(site: SiteProcess): Promise<[string, string][]> {
  const found: [string, string][] = [];
  for (const { name: bucket } of await site.s3.listBuckets()) {
    found.push([`existence of ${bucket}`, 'exists']);
    for (const setting of ['policy', 'tagging', ...(site.isMts ? ['cors'] : [])]) {
      const text = await site.call({ method: 'GET', bucket, query: { [setting]: '' } }).catch(emptyIfMissing);
      found.push([`${setting} of ${bucket}`, markIn(text)]);
    }
  }
  return found;
}

function emptyIfMissing(error: unknown): undefined {
  if (!isS3Error(error) || error.status !== 404) throw error;
}

export async function stateOf(site: SiteProcess): Promise<State> {
  const entries = [...(await identitiesOf(site)), ...(await bucketsOf(site))];
  return Object.fromEntries(entries.filter(([, value]) => value !== NONE));
}

/** By a listing, because a read of a missing version is passed to the other sites. A history fills less than one page. */
export async function versionsOf(site: SiteProcess, bucket: string): Promise<Version[]> {
  const page = await site.s3.listVersions(bucket).catch(emptyIfMissing);
  return (page?.entries ?? []).map(({ key, versionId }) => ({ bucket, key, versionId }));
}
