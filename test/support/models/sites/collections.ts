/** Shared settings and identities that consist of entries. A site that merges what it should replace keeps a removed one. */
import { isS3Error } from '../../../../src/shared/client/index.js';
import { setPolicy } from '../../sites/site.js';
import type { Member } from './member.js';

/** Also the names of three users and three policies. */
export const ENTRIES = ['entry-x', 'entry-y', 'entry-z'];

export interface Collection {
  readonly name: string;
  /** Without entries, it removes the setting or the identity where that is possible. */
  readonly write: (site: Member, entries: readonly string[]) => Promise<unknown>;
  /** A text that contains the entries. */
  readonly read: (site: Member) => Promise<string>;
}

export const entriesIn = (text: string): string[] => ENTRIES.filter((entry) => text.includes(entry));

export const policyOf = (entries: readonly string[]): string =>
  JSON.stringify({
    Version: '2012-10-17',
    Statement: entries.map((entry) => ({
      Effect: 'Allow',
      Action: 's3:GetObject',
      Resource: `arn:aws:s3:::${entry}/*`,
    })),
  });

const setting = (
  name: string,
  root: readonly string[],
  entry: (name: string, index: number) => string,
): Collection => ({
  name,
  read: (site) => site.setting('vault', name),
  write(site, entries) {
    if (entries.length === 0) return site.call({ method: 'DELETE', bucket: 'vault', query: { [name]: '' } });
    const content = entries.map((one) => entry(one, ENTRIES.indexOf(one))).join('');
    return site.putDocument(
      'vault',
      '',
      { [name]: '' },
      root.reduceRight((text, tag) => `<${tag}>${text}</${tag}>`, content),
    );
  },
});

const described = (site: Member, path: string, query: Record<string, string>): Promise<string> =>
  site.admin('GET', path, query).catch((error: unknown) => {
    if (isS3Error(error) && error.status === 404) return '';
    throw error;
  });

const EXPIRY_ACTIONS = [
  '<Expiration><Days>9</Days></Expiration>',
  '<NoncurrentVersionExpiration><NoncurrentDays>9</NoncurrentDays></NoncurrentVersionExpiration>',
  '<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>',
];

/** Shared only with `--replicate-ilm-expiry`. */
export const EXPIRY: Collection = setting(
  'lifecycle',
  ['LifecycleConfiguration'],
  (id, index) =>
    `<Rule><ID>${id}</ID><Status>Enabled</Status><Filter><Prefix>${id}/</Prefix></Filter>${EXPIRY_ACTIONS[index]}</Rule>`,
);

/** The names of the collections whose entries grant access. */
export const GRANT_LISTS = ['statements', 'members', 'attachments'];

export const COLLECTIONS: readonly Collection[] = [
  setting('tagging', ['Tagging', 'TagSet'], (key) => `<Tag><Key>${key}</Key><Value>set</Value></Tag>`),
  setting(
    'cors',
    ['CORSConfiguration'],
    (host) =>
      `<CORSRule><AllowedOrigin>https://${host}.example</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>`,
  ),
  {
    name: 'statements',
    read: (site) => described(site, 'info-canned-policy', { name: 'parts' }),
    write: ({ iam }, entries) =>
      entries.length === 0 ? iam.policies.remove('parts') : iam.policies.create('parts', policyOf(entries)),
  },
  {
    name: 'members',
    read: (site) => described(site, 'group', { group: 'crew' }),
    async write({ iam }, entries) {
      if (entries.length > 0) await iam.groups.add('crew', entries);
      const others = ENTRIES.filter((one) => !entries.includes(one));
      if (others.length > 0) await iam.groups.remove('crew', others);
    },
  },
  {
    name: 'attachments',
    read: (site) => described(site, 'user-info', { accessKey: 'entry-x' }),
    write: ({ s3 }, entries) => setPolicy(s3, 'entry-x', entries.join()),
  },
];
