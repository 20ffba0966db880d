/**
 * Releases 0.5 and 0.6 each stored a record of the last provisioning file that they applied at startup. While that file
 * stayed the same, they did not apply it again, so an operator's manual changes survived restarts. The current release
 * applies the file at every start. So that an upgrade does not undo those manual changes, it does not apply the file
 * while such a record exists, and deletes the record once the file is edited or matches the server.
 */
import { createHmac, hash } from 'node:crypto';
import type { Documents } from '../../../engine/store/index.js';
import { isStorageError, orUndefined, type Log } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { slowDigest } from '../../../shared/hash/index.js';
import { SECTION_NAMES, unordered, type Declared, type ProvisioningFile } from '../../../shared/provision/index.js';
import { RetiredSecrets } from '../../iam/index.js';
import { IDENTITIES_LOCK } from '../node/identities.js';

const [PATH_05, PATH_06] = ['mts/provisioning.json', 'mts/startup-file.json'];
/**
 * When the records are deleted, their digests of applied secret keys are kept here. A digest can only be checked
 * against a key that a provisioning file supplies, so the digests cannot be converted to the format of
 * `RetiredSecrets`.
 */
const SECRETS_PATH = 'mts/retired-secrets/earlier-releases.json';

type Fields = Readonly<Record<string, readonly string[]>>;
type Stored = Readonly<{
  /**
   * From 0.5: `files` has the digests of all applied files, oldest first. `entries` has the digests of the last applied
   * values, by `SECTION/NAME` and field.
   */
  files?: string[] | undefined;
  entries?: unknown;
  /**
   * From 0.6: `digest` is the scrypt digest of the last applied file. `secrets` has an HMAC for each pair of an account
   * name and a secret key that was applied to it.
   */
  digest?: string | undefined;
  secrets?: string[] | undefined;
  salt?: string | undefined;
  /**
   * From 0.6: the last item of `files` in the record of 0.5, at the time when 0.6 wrote its own record. If that item
   * has changed since, the record of 0.5 is the newer one.
   */
  oldFile?: string | undefined;
}>;

const RECORD = storedDocument<Stored>({
  name: 'record of provisioning files',
  version: 1,
  schema(v) {
    const [text, texts] = [v.optional(v.string()), v.optional(v.array(v.string()))];
    return v.openFields({
      files: texts,
      entries: v.unknown(),
      digest: text,
      secrets: texts,
      salt: text,
      oldFile: text,
    });
  },
});

function digestOf(value: unknown, field = ''): string {
  // Order counts only for CORS and routing rules, of which the first match applies. Other values are compared
  // unordered.
  const text = field === 'cors' || field === 'website' ? JSON.stringify(value) : unordered(value);
  return hash('sha256', text, 'base64url').slice(0, 22);
}

const digestsOf = (entry: object): Fields =>
  Object.fromEntries(
    Object.entries(entry).map(([key, value]) => [key, [value].flat().map((one) => digestOf(one, key))]),
  );

const entryDigests = (declared: Declared): (readonly [id: string, fields: Fields])[] =>
  SECTION_NAMES.flatMap((list) =>
    [...declared[list]].map(([name, one]) => [`${list}/${name}`, digestsOf(one)] as const),
  );

/**
 * The IDs (`SECTION/NAME`) of the file's entries whose secret key release 0.5 has applied at some time. The record of
 * 0.5 has a digest of each entry's last key, but an earlier key survives only within the digest of a whole earlier
 * file. To find such a key, this builds likely earlier files from the current file and the recorded values, and looks
 * their digests up in `files`.
 */
function appliedEntries({ files = [], entries = {} }: Stored, declared: Declared): Set<string> {
  const [all, last] = [entryDigests(declared), entries as Readonly<Record<string, Fields>>];
  const known = all.filter(([id]) => id in last);
  const recorded = known.map(([id, { secretKey }]) => [id, { ...last[id], ...(secretKey && { secretKey }) }] as const);
  const forms = [all, known, recorded]
    .map((list) => Object.fromEntries(list))
    .flatMap((one) => [one, { ...last, ...one }]);
  const ofLast = known.flatMap(([id, { secretKey: [one = ''] = [] }]) =>
    last[id]?.['secretKey']?.includes(one) ? id : [],
  );
  return new Set([...ofLast, ...forms.flatMap((one) => (files.includes(digestOf(one)) ? Object.keys(one) : []))]);
}

interface Options {
  readonly documents: Documents;
  readonly file: ProvisioningFile;
  readonly accounts: Pick<Declared, 'users' | 'accessKeys'>;
  readonly rootSecret: string;
  readonly log: Log;
  /** Whether the server has no differences from the file. */
  readonly matches: () => Promise<boolean>;
}

/**
 * Records a secret key of the file as retired if an earlier release has applied it and the account no longer has it. A
 * retired key is set again only after an operator confirms that in `mts apply`, so a start cannot undo a key rotation.
 */
async function retireUsed(used: Stored, isSameFile: boolean, { documents, file, accounts, rootSecret }: Options) {
  const [applied, hmacs] = [appliedEntries(used, file.declared), new Set(used.secrets)];
  const key = await slowDigest(rootSecret, used.salt ?? '');
  const hasHmac = (...pair: string[]): boolean =>
    hmacs.has(createHmac('sha256', key).update(JSON.stringify(pair)).digest('base64url').slice(0, 22));
  // The HMACs are keyed with the root password, and the record includes the HMAC of two empty strings as a check value.
  // If that is not found, the root password has changed and no HMAC can be verified. All keys of the file then count as
  // applied if it is the same file as the recorded one.
  const areAllUsed = isSameFile && !hasHmac('', '');
  for (const section of ['users', 'accessKeys'] as const)
    for (const [name, { secretKey }] of file.declared[section]) {
      if (secretKey === undefined || secretKey === accounts[section].get(name)?.secretKey) continue;
      if (!areAllUsed && !applied.has(`${section}/${name}`) && !hasHmac(name, secretKey)) continue;
      const added = documents.locked(IDENTITIES_LOCK, (lock) =>
        new RetiredSecrets(documents).add(name, secretKey, lock),
      );
      // Ignore a damaged list of retired secrets. That is safe: while a list is damaged, setting any secret key for the
      // accounts that it covers needs a confirmation.
      await orUndefined(added, 'state-unreadable');
    }
}

/**
 * Retires the secret keys that the old records show as replaced, and deletes the records when they are no longer
 * needed. Resolves to true if the file may be applied, and to false if the server must only report how it differs from
 * the file. Throws store errors.
 */
export async function adoptRecords(options: Options): Promise<boolean> {
  const { documents, file, log, matches } = options;
  let isDamaged = false;
  const load = (path: string): Promise<Stored | undefined> =>
    documents.load(path, RECORD).catch((error: unknown) => {
      if (!isStorageError(error, 'state-unreadable')) throw error;
      log.error(`${error.message}; run "mts apply", and restart once the server matches the file`);
      return void (isDamaged = true);
    });
  // Read SECRETS_PATH last. Another node writes it before it deletes the two records, so the digests are found in at
  // least one of the places.
  const [of05, of06, kept] = [await load(PATH_05), await load(PATH_06), await load(SECRETS_PATH)];
  const hasRecord = isDamaged || (of05 ?? of06) !== undefined;
  if (!hasRecord && kept === undefined) return true;
  const [digest, last] = [digestOf(Object.fromEntries(entryDigests(file.declared))), of05?.files?.at(-1)];
  const isOf05 = last !== undefined && last !== of06?.oldFile;
  const isSameFile = isOf05 ? last === digest : of06?.digest === (await slowDigest(digest, of06?.salt ?? ''));
  const [{ files, entries = {} }, { salt, secrets }] = [
    { ...kept, ...of05 },
    { ...of06, ...(kept?.salt && kept) },
  ];
  await retireUsed({ files, entries, salt, secrets }, isSameFile, options);
  if (!hasRecord) return true;
  if ((isSameFile || isDamaged) && !(await matches())) return false;
  await documents.locked(`${SECRETS_PATH}.lock`, async (lock) => {
    await documents.write(SECRETS_PATH, RECORD.encode({ files, entries, salt, secrets }), lock);
    for (const path of [PATH_05, PATH_06]) await documents.remove(path, lock);
  });
  return true;
}
