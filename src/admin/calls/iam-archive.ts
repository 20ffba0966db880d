/** `export-iam` and `import-iam`: all users, groups, policies and access keys as a zip file, secrets in clear. */
import type { ZipEntry } from '../../zip/index.js';
import {
  ARCHIVE_KINDS,
  exportIdentities,
  importIdentities,
  type ArchiveKind,
  type IdentityArchive,
  type Imported,
} from '../../iam/index.js';
import type { AdminAnswer, AdminRequest, AdminRoom } from '../context.js';
import { AdminError } from '../errors.js';
import { parseMembers } from '../sealed.js';
import { archiveAnswer, readArchiveBody } from './archive-body.js';

const FOLDER = 'iam-assets';

export async function exportIam({ changes }: AdminRoom): Promise<AdminAnswer> {
  const archive = exportIdentities(await changes.directory());
  const entries = ARCHIVE_KINDS.map((kind) => ({
    name: `${FOLDER}/${kind}.json`,
    bytes: Buffer.from(JSON.stringify(archive[kind])),
  }));
  return archiveAnswer(entries);
}

/** Says what became of each entry. */
export async function importIam(room: AdminRoom, request: AdminRequest): Promise<AdminAnswer> {
  const all = await take(room, request);
  const listed = (isMeant: (entry: Imported) => boolean, form: (entry: Imported) => unknown): object => {
    const lists: Record<string, unknown[]> = {};
    for (const entry of all.filter(isMeant)) (lists[NAMES[entry.kind]] ??= []).push(form(entry));
    return lists;
  };
  return {
    json: {
      skipped: {},
      removed: listed(({ outcome }) => outcome === 'removed', nameOf),
      added: listed(({ outcome }) => outcome === 'added', nameOf),
      failed: listed(({ outcome }) => typeof outcome === 'object', failureOf),
    },
  };
}

/** As older clients ask, who hear nothing of single entries: one that cannot be taken in fails the call. */
export async function importIamSilently(room: AdminRoom, request: AdminRequest): Promise<AdminAnswer> {
  const failed = (await take(room, request)).find(({ outcome }) => typeof outcome === 'object');
  if (failed === undefined) return { empty: 200 };
  const { failure } = failed.outcome as { readonly failure: string };
  throw new AdminError('XMinioAdminInvalidArgument', `${failed.name} could not be taken in: ${failure}. Others were.`);
}

const NAMES: Readonly<Record<ArchiveKind, string>> = {
  policies: 'policies',
  users: 'users',
  groups: 'groups',
  svcaccts: 'serviceAccounts',
  user_mappings: 'userPolicies',
  group_mappings: 'groupPolicies',
  stsuser_mappings: 'stsPolicies',
};

const nameOf = ({ kind, name, policies }: Imported): unknown =>
  kind.endsWith('_mappings') ? { [name]: policies } : name;

const failureOf = ({ kind, name, policies, outcome }: Imported): unknown => ({
  name,
  ...(kind.endsWith('_mappings') && { policies }),
  error: typeof outcome === 'object' ? outcome.failure : '',
});

async function take({ changes }: AdminRoom, request: AdminRequest): Promise<readonly Imported[]> {
  const archive = readArchive(await readArchiveBody(request));
  return changes.make((draft) => importIdentities(draft, archive));
}

function readArchive(entries: readonly ZipEntry[]): IdentityArchive {
  const files = new Map(entries.map((entry) => [entry.name, entry.bytes]));
  return Object.fromEntries(
    ARCHIVE_KINDS.flatMap((kind) => {
      const file = files.get(`${FOLDER}/${kind}.json`);
      return file === undefined ? [] : [[kind, parseMembers(Buffer.from(file).toString('utf8'))]];
    }),
  );
}
