/**
 * Reads the identities of MinIO, or of an old release of mts, from its IAM export, the only call that shows secret
 * keys.
 */
import { errorMessage, forEachParallel, inSlices, isRecord, type Clock } from '../../../shared/base/index.js';
import { loadIdentities, type ExportedEntry } from '../../../shared/client/index.js';
import { BUILT_IN_DOCUMENTS, heldPolicy } from '../../../shared/policy/index.js';
import {
  isOff,
  pathOf,
  sessionPolicyIn,
  signToken,
  SITE_ACCESS_KEY,
  tokenClaims,
  type Account,
  type Changes,
  type Claims,
  type Document,
} from '../../iam/index.js';
import { SiteError } from '../errors.js';
import type { SiteInfo } from '../messages.js';
import type { Peer } from '../peer.js';
import { timeMs, wireTime } from '../state.js';
import { accountDocument, isOrphan, subjectAt, type IdentityListing } from './shared.js';

const CONCURRENT_READS = 4;
/** How many unchanged access keys are requested again per read. Each request costs both sides a key derivation. */
const RECHECKED_KEYS = 10;

const ATTACHMENTS = [
  ['user_mappings', 'attachedToUser'],
  ['stsuser_mappings', 'attachedToOutsider'],
  ['group_mappings', 'attachedToGroup'],
] as const;

export class MinioExport {
  /** The access keys that the peer has reported as changed since the last read. */
  readonly changedKeys = new Set<string>();
  #nextKey = 0;

  constructor(private readonly context: { readonly changes: Changes; readonly clock: Clock }) {}

  /** Throws if the export is incomplete. @param listed the policies in the peer's own listing */
  async read(peer: Peer, listed: SiteInfo['Policies']): Promise<IdentityListing> {
    const builtIn = Object.keys(BUILT_IN_DOCUMENTS);
    // A MinIO that is still starting lists no policies, which must not pass for their removal.
    if (!builtIn.some((name) => listed.has(name))) throw new SiteError('It has not loaded its identities yet');
    const changedKeys = new Set(this.changedKeys);
    const { archiveReader } = await loadIdentities();
    // After an error, MinIO ends the archive early. A required file is then missing.
    const read = await archiveReader(await peer.client.call('GET', 'export-iam', { timeoutMs: 300_000 }));
    const updatedAt = wireTime(this.context.clock.now());
    const [documents, unknown] = [new Map<string, Document>(), new Map<string, string>()];
    const add = (path: string, build: () => Document): void => {
      try {
        documents.set(path, build());
      } catch (error) {
        unknown.set(path, errorMessage(error));
      }
    };
    for await (const [name, policy] of inSlices(read('policies')))
      // Copy a built-in policy only if an administrator has replaced it, which gives it a time. The unchanged ones
      // differ between releases, and each site keeps its own.
      if (!builtIn.includes(name) || timeMs(listed.get(name)?.updatedAt) > 0)
        add(pathOf.policy(name), () => ({
          Version: 1,
          Policy: heldPolicy(policy),
          CreateDate: updatedAt,
          UpdateDate: updatedAt,
        }));
    for (const [name, user] of read('users')) {
      const { sshKeys } = user as Pick<Account, 'sshKeys'>;
      add(pathOf.user(name), () =>
        accountDocument({ ...accountFrom(name, user, updatedAt), createdAt: updatedAt, ...(sshKeys && { sshKeys }) }),
      );
    }
    for (const [name, { status, members }] of read('groups')) {
      const users = (members ?? []).filter((member) => documents.has(pathOf.user(member)));
      documents.set(pathOf.group(name), {
        version: 1,
        status: isOff(status) ? 'disabled' : 'enabled',
        members: users,
        updatedAt,
      });
    }
    for (const [file, kind] of ATTACHMENTS)
      for (const [name, { policy }] of read(file))
        if (policy?.replaceAll(',', '')) documents.set(pathOf[kind](name), { version: 1, policy, updatedAt });
    const keys = new Map(read('svcaccts').filter(([name]) => name !== SITE_ACCESS_KEY));
    if (!peer.isMts) await this.#addDetails(peer, keys, changedKeys, unknown);
    for await (const [name, key] of inSlices(keys))
      if (!unknown.has(pathOf.accessKey(name))) add(pathOf.accessKey(name), () => keyDocument(name, key, updatedAt));
    for await (const [path, document] of inSlices(documents)) {
      const subject = subjectAt(path);
      if (subject === undefined || isOrphan(subject, document, (one) => documents.has(one))) documents.delete(path);
    }
    return { documents, unknown, hasOrigins: false };
  }

  /**
   * Until April 2024, MinIO's export had no expirations, names or descriptions. They are requested for new and changed
   * keys, and for a few of the others in turn. The rest keep those that they have here.
   */
  async #addDetails(
    { client }: Peer,
    keys: Map<string, ExportedEntry>,
    changedKeys: ReadonlySet<string>,
    unknown: Map<string, string>,
  ): Promise<void> {
    for (const name of changedKeys) this.changedKeys.delete(name);
    if ([...keys.values()].some((key) => 'expiration' in key)) return;
    const [{ accessKeys: own }, { Identities }] = [await this.context.changes.directory(), await loadIdentities()];
    const first = this.#nextKey < keys.size ? this.#nextKey : 0;
    this.#nextKey = first + RECHECKED_KEYS;
    await forEachParallel([...keys].entries(), CONCURRENT_READS, async ([index, [accessKey, key]]) => {
      const known = own.get(accessKey);
      const isDue = changedKeys.has(accessKey) || (index >= first && index < first + RECHECKED_KEYS);
      try {
        const { name, description, expiration } =
          known !== undefined && known.secretKey === key.secretKey && !isDue
            ? { ...known, expiration: wireTime(known.expiresMs) }
            : await new Identities(client.s3).accessKeys.serviceAccount(accessKey);
        // Nor did that export have the claims of an OpenID user's key, so this site keeps the claims that it has.
        const claims =
          key.claims ?? (known !== undefined && known.parent === key.parent ? withoutPolicy(known.sessionToken) : null);
        keys.set(accessKey, {
          ...key,
          claims,
          name: name ?? '',
          description: description ?? '',
          expiration: expiration ?? null,
        });
      } catch (error) {
        this.changedKeys.add(accessKey);
        unknown.set(pathOf.accessKey(accessKey), errorMessage(error));
      }
    });
  }
}

function withoutPolicy(token: string): Claims {
  const { sessionPolicy: _, ...claims } = tokenClaims(token);
  return claims;
}

function accountFrom(accessKey: string, entry: ExportedEntry, updatedAt: string): Account {
  const { secretKey, status, parent = '', groups, name = '', description = '', expiration } = entry;
  if (!secretKey) throw new SiteError('The export has no secret key for it');
  const expiresMs = timeMs(expiration ?? undefined) || undefined;
  const isEnabled = !isOff(status);
  return {
    accessKey,
    secretKey,
    isEnabled,
    expiresMs,
    sessionToken: '',
    parent,
    groups: groups ?? [],
    name,
    description,
    updatedAt,
  };
}

/**
 * The IAM document of an exported access key. The key's policy goes into its session token, signed with its secret key.
 */
function keyDocument(accessKey: string, key: ExportedEntry, updatedAt: string): Document {
  const account = accountFrom(accessKey, key, updatedAt);
  const { 'sessionPolicy-extracted': _, sessionPolicy: sealed, ...claims } = key.claims ?? {};
  // MinIO writes a missing policy as null or as an empty document.
  const shown = isRecord(key.sessionPolicy) && key.sessionPolicy['Version'] ? key.sessionPolicy : undefined;
  const policy = shown ?? sessionPolicyIn({ sessionPolicy: sealed });
  const limit =
    policy === undefined
      ? { 'sa-policy': 'inherited-policy' }
      : {
          'sa-policy': 'embedded-policy',
          sessionPolicy: Buffer.from(JSON.stringify(heldPolicy(policy))).toString('base64'),
        };
  const sessionToken = signToken({ ...claims, accessKey, parent: account.parent, ...limit }, account.secretKey);
  return accountDocument({ ...account, sessionToken });
}
