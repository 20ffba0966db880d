/** The settings of a bucket, each as a list of entries that can be compared between two servers. */
import { comparablePolicy, policyPermissions } from '../../policy/index.js';
import { Admin } from '../admin/admin.js';
import { getBucketDocument } from '../bucket-documents.js';
import { ReplicationAdmin } from '../replication/index.js';
import type { S3 } from '../s3.js';
import { child, childrenOf, parseResponse, textOf, type XmlElement } from '../xml.js';
import { canonicalXml } from './canonical.js';

interface BucketAt {
  readonly s3: S3;
  readonly bucket: string;
  readonly signal: AbortSignal;
}

export interface BucketSetting {
  readonly name: string;
  /** True for a setting that site replication does not copy from MinIO. */
  readonly isLocal?: boolean;
  /**
   * True if an entry that only the new site has is a problem even when the two sites do not replicate with each other,
   * because the entry grants or denies access.
   */
  readonly isExact?: boolean;
  readonly read: (at: BucketAt) => Promise<string[]>;
}

const EXPIRATIONS = [
  'Expiration',
  'NoncurrentVersionExpiration',
  'DelMarkerExpiration',
  'AbortIncompleteMultipartUpload',
];
const TRANSITIONS = ['Transition', 'NoncurrentVersionTransition'];

export const BUCKET_SETTINGS: readonly BucketSetting[] = [
  {
    name: 'policy',
    isExact: true,
    read: async (at) =>
      policyPermissions(comparablePolicy(JSON.parse((await documentOf(at, 'policy')) || 'null'), true)),
  },
  { name: 'versioning', read: (at) => entriesOf(at, 'versioning', ['MfaDelete']) },
  { name: 'object lock', read: (at) => entriesOf(at, 'object-lock') },
  { name: 'default encryption', read: (at) => entriesOf(at, 'encryption') },
  { name: 'tags', read: async (at) => entries(childrenOf(child(await rootOf(at, 'tagging'), 'TagSet'), 'Tag')) },
  { name: 'quota', read: quotaOf },
  { name: 'lifecycle expiration', read: (at) => lifecycleActions(at, EXPIRATIONS) },
  { name: 'lifecycle expiration', isLocal: true, read: (at) => lifecycleActions(at, EXPIRATIONS, true) },
  { name: 'CORS', read: (at) => entriesOf(at, 'cors', ['ID']) },
  { name: 'public access block', read: (at) => entriesOf(at, 'publicAccessBlock') },
  { name: 'lifecycle transition', isLocal: true, read: (at) => lifecycleActions(at, TRANSITIONS) },
  { name: 'notification', isLocal: true, read: (at) => entriesOf(at, 'notification', ['Id']) },
  { name: 'replication rule', isLocal: true, read: replicationRules },
  { name: 'access logging', isLocal: true, read: (at) => entriesOf(at, 'logging') },
  { name: 'object ownership', isLocal: true, read: (at) => entriesOf(at, 'ownershipControls') },
  { name: 'website', isLocal: true, read: (at) => entriesOf(at, 'website') },
];

const documentOf = ({ s3, bucket, signal }: BucketAt, resource: string): Promise<string> =>
  getBucketDocument(s3, bucket, resource, signal);

async function rootOf(at: BucketAt, resource: string): Promise<XmlElement | undefined> {
  const text = await documentOf(at, resource);
  const root = parseResponse(text);
  if (root === undefined && text !== '') throw new Error('the response is not valid XML');
  return root;
}

const entries = (elements: readonly XmlElement[], ignored?: readonly string[]): string[] =>
  elements.map((element) => canonicalXml([element], ignored)).filter((text) => text !== '');

async function entriesOf(at: BucketAt, resource: string, ignored?: readonly string[]): Promise<string[]> {
  return entries((await rootOf(at, resource))?.children ?? [], ignored);
}

async function quotaOf({ s3, bucket }: BucketAt): Promise<string[]> {
  const bytes = await new Admin(s3).quotaBytes(bucket);
  return bytes > 0 ? [`${bytes} bytes`] : [];
}

/**
 * Returns one entry for each lifecycle action in `names`, with the status and filter of its rule. Whole rules cannot be
 * compared, because site replication splits them.
 * @param ofMarkers if true, returns only the actions that expire delete markers, which MinIO does not replicate; if
 * false, only the other actions
 */
async function lifecycleActions(at: BucketAt, names: readonly string[], ofMarkers = false): Promise<string[]> {
  return childrenOf(await rootOf(at, 'lifecycle'), 'Rule').flatMap(({ children }) => {
    const conditions = children.filter(({ name }) => ['Status', 'Filter', 'Prefix'].includes(name));
    const actions = children.filter((action) => names.includes(action.name) && canonicalXml([action]) !== '');
    return actions
      .filter(
        (action) =>
          (action.name === 'DelMarkerExpiration' || textOf(action, 'ExpiredObjectDeleteMarker').trim() === 'true') ===
          ofMarkers,
      )
      .map((action) => canonicalXml([action, ...conditions]));
  });
}

/**
 * Returns one entry for each replication rule, except those that site replication creates. An entry names the target by
 * its address, because the ARN differs between servers.
 */
async function replicationRules(at: BucketAt): Promise<string[]> {
  const root = await rootOf(at, 'replication');
  const rules = childrenOf(root, 'Rule').filter((rule) => !textOf(rule, 'ID').startsWith('site-repl-'));
  const targets = rules.length === 0 ? [] : await new ReplicationAdmin(at.s3).targets(at.bucket);
  return rules.map((rule) => {
    const arns = [textOf(child(rule, 'Destination'), 'Bucket'), textOf(root, 'Role')];
    const target = targets.find(({ arn = '' }) => arns.includes(arn));
    const compared = rule.children.filter(
      (element) =>
        ['Status', 'Filter', 'Prefix'].includes(element.name) ||
        (element.name.startsWith('Delete') && textOf(element, 'Status') === 'Enabled'),
    );
    return `to ${target === undefined ? arns[0] : `${target.endpoint}/${target.targetbucket}`}: ${canonicalXml(compared)}`;
  });
}
