/**
 * When Silo, a fork of MinIO, deletes a user or group, it stores a revocation record in that identity's IAM document.
 * The identity's access keys, group memberships and policy attachments can stay on the drives, revoked by the record.
 * This file deletes them, and then the records. Otherwise a change by mts or MinIO could overwrite a record, which
 * would restore what the record revoked.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { Directory } from '../accounts/directory.js';
import { identityAt, type Document } from '../accounts/documents.js';
import { withoutRecords } from '../accounts/silo-records.js';
import type { Identities } from '../identities.js';

/** The methods of a `Draft` that this file needs. */
interface Documents {
  readonly directory: Directory;
  read(path: string): Promise<Document | undefined>;
  write(path: string, document: Document): Promise<void>;
  remove(path: string): Promise<void>;
}

/** Removes what is revoked, and only then the records, so that an interrupted run can be repeated. */
export async function completeRevocations(
  draft: Documents,
  identities: Pick<Identities, 'learn' | 'unreadable'>,
): Promise<void> {
  const { revocations, groups } = draft.directory;
  if (revocations.records.length === 0) return;
  // Read the documents again: another node may have done this cleanup, and created new identities with these names.
  await identities.learn(revocations.records);
  await identities.learn([...revocations.revoked]);
  const [unreadable] = identities.unreadable('');
  if (unreadable !== undefined)
    throw new StorageError('read-quorum', `The IAM document ${unreadable} cannot be read; check the drives and retry`);
  for (const path of [...revocations.revoked]) {
    const group = groupAt(path);
    if (group === undefined) await draft.remove(path);
    else await draft.write(path, { ...(await draft.read(path)), members: groups.get(group)?.members ?? [] });
  }
  // Groups are cleaned last. A group's record holds the time at which each member was added, which is needed as long as
  // a member still has a revocation record.
  const { records } = revocations;
  for (const path of [...records.filter((one) => !groupAt(one)), ...records.filter(groupAt)]) {
    const document = await draft.read(path);
    await (document === undefined ? draft.remove(path) : draft.write(path, withoutRecords(document)));
  }
}

function groupAt(path: string): string | undefined {
  const identity = identityAt(path);
  return identity?.kind === 'group' ? identity.name : undefined;
}
