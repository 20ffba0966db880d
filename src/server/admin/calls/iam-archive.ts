/** `export-iam` and `import-iam`: all users, groups, policies and access keys as a zip file, secrets unencrypted. */
import { isStorageError, plural, shortened, suggestion } from '../../../shared/base/index.js';
import { SchemaError, type ZipEntry } from '../../../shared/encoding/index.js';
import {
  ARCHIVE_KINDS,
  exportIdentities,
  importIdentities,
  readArchiveFile,
  syncLdapNames,
  type ArchiveKind,
  type IdentityArchive,
  type Imported,
} from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { AdminError, invalidArgument, type AdminErrorCode } from '../errors.js';
import { archiveLimits, archiveResponse, oneImportAtATime, readArchiveBody } from './archive-body.js';
import { grantorOf } from './grantor.js';

const FOLDER = 'iam-assets';
/** Older MinIO releases export the group mappings a second time under this name. */
const REDUNDANT_FILE = 'stsgroup_mappings.json';

export const IAM_ARCHIVE_CALLS = [
  { method: 'GET', path: 'export-iam', name: 'ExportIAM', needs: ['ExportIAM'], call: exportIam },
  {
    method: 'PUT',
    path: 'import-iam-v2',
    name: 'ImportIAMV2',
    needs: ['ImportIAM'],
    call: oneImportAtATime(importIam),
  },
  { method: 'PUT', path: 'import-iam', name: 'ImportIAM', needs: ['ImportIAM'], call: oneImportAtATime(importIamV1) },
];

async function exportIam({ changes, log }: AdminContext): Promise<AdminResponse> {
  const directory = await changes.latest();
  const unusable = await changes.unusable();
  if (unusable.length > 0) {
    const lost = unusable.find((path) => directory.losses.has(path));
    const reason =
      lost === undefined
        ? `${plural(unusable.length, 'IAM document')} cannot be decrypted or read, such as ${unusable[0]}. Check the ` +
          'drives, and start the server with the KMS key and root credentials that wrote them. If those are lost, ' +
          'create each entry again under its name.'
        : `the IAM document ${lost} is lost. Create it again, or accept its loss with "mts cluster losses --acknowledge".`;
    // mc discards the body of every error response to this call, so its users find the reason only in the log.
    log.warn('an IAM export was refused because it would be incomplete', { reason });
    throw new AdminError('XMinioAdminExportIncomplete', `The export would be incomplete: ${reason}`);
  }
  const archive = exportIdentities(directory);
  const entries = ARCHIVE_KINDS.map((kind) => ({
    name: `${FOLDER}/${kind}.json`,
    bytes: Buffer.from(JSON.stringify(archive[kind])),
  }));
  return archiveResponse(entries);
}

/** Reports the result of each entry. */
async function importIam(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const all = await take(context, request);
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

/** For older clients, which get no per-entry results: an entry that cannot be imported fails the call. */
async function importIamV1(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const entries = await take(context, request);
  const failures = entries.flatMap(({ name, outcome }) =>
    typeof outcome === 'object' ? `${name}: ${outcome.failure}` : [],
  );
  const [first] = failures;
  if (first === undefined) return { empty: 200 };
  throw invalidArgument(`${failures.length} of ${entries.length} entries could not be imported. The first is ${first}`);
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

async function take({ changes, authority, sites }: AdminContext, request: AdminRequest): Promise<readonly Imported[]> {
  const archive = await readArchive(await readArchiveBody(request));
  for (const [name, document] of archive.policies ?? [])
    await sites.checkPolicy(document).catch((error: unknown) => {
      if (!isStorageError(error, 'policy-invalid')) throw error;
      refuseArchive('XMinioAdminInvalidArgument', `the policy ${name}: ${error.message}`);
    });
  const imported = await changes.make((draft) =>
    importIdentities(draft, archive, grantorOf(authority, request, draft)),
  );
  const { ldap } = authority.sources();
  // MinIO exports LDAP login names as the users typed them, so replace them with the names in the LDAP directory. If
  // that directory is unreachable, an hourly background task corrects the names later.
  if (ldap !== undefined) await syncLdapNames(changes, ldap, request.signal).catch(() => undefined);
  return imported;
}

/** Validates every file, before anything is changed. */
async function readArchive(entries: readonly ZipEntry[]): Promise<IdentityArchive> {
  const budget = { left: archiveLimits().values };
  const files = ARCHIVE_KINDS.map((kind) => `${kind}.json`);
  let archive: IdentityArchive = {};
  for (const { name, bytes } of entries) {
    const file = name.startsWith(`${FOLDER}/`) ? name.slice(FOLDER.length + 1) : '';
    if (file === '' || file.startsWith('.') || file === REDUNDANT_FILE) continue;
    const kind = ARCHIVE_KINDS[files.indexOf(file)];
    if (kind === undefined)
      refuseArchive('XMinioAdminInvalidArgument', `${shortened(name)}: unknown file; ${suggestion(file, files)}`);
    if (kind in archive) refuseArchive('XMinioAdminInvalidArgument', `${name} is in the archive twice`);
    try {
      archive = { ...archive, ...(await readArchiveFile(kind, bytes, budget)) };
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      refuseArchive('XMinioAdminConfigBadJSON', `${name}: ${error.message}`);
    }
  }
  if (Object.keys(archive).length === 0)
    refuseArchive('XMinioAdminInvalidArgument', `the archive has no IAM files, such as ${FOLDER}/users.json`);
  return archive;
}

function refuseArchive(code: AdminErrorCode, problem: string): never {
  throw new AdminError(code, `Nothing was imported: ${problem}`);
}
