/** The calls about the provisioning file of a starting server. */
import { defineSchema, parseJson, SchemaError, validate } from '../../../shared/encoding/index.js';
import type { AdminCall } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readLargeJson } from '../sealed.js';

/** The size of the largest provisioning file, of which the body has only the names. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;

const namesSchema = defineSchema((v) => v.array(v.string()));

/** Entries have the names of users and access keys, so they are only counted for a caller who may not export those. */
const listDifferences: AdminCall = async ({ provisioning }, { may }) => {
  const { file = '', differences = [] } = (await provisioning?.report({ isFresh: true })) ?? {};
  const isShown = may('admin:ExportIAM', '');
  return { json: { file, differences: isShown ? differences : [], hidden: isShown ? 0 : differences.length } };
};

/** A peer site starts with an edited file. It learns the retired secret keys of its accounts. */
const preparePeerStart: AdminCall = async ({ retiredSecrets }, request) => {
  let names: readonly string[];
  try {
    names = validate(namesSchema, parseJson(await readLargeJson(request, BODY_BYTES_MAX)));
  } catch (error) {
    throw error instanceof SchemaError ? invalidArgument(error.message) : error;
  }
  // Release 0.6 waits until this is 0.
  return { json: { pendingChanges: 0, ...(await retiredSecrets.of(names)) } };
};

/** `mts apply` of release 0.5 reports the digests of its file. They are not stored, because IAM knows what they protected. */
const acceptAppliedFile: AdminCall = (_, { message }) => {
  message.resume();
  return { empty: 200 };
};

export const PROVISIONING_CALLS = [
  {
    method: 'GET',
    path: 'mts/provisioning',
    name: 'ListProvisioningDifferences',
    needs: ['ServerInfo'],
    call: listDifferences,
  },
  {
    method: 'PUT',
    path: 'site-replication/peer/startup',
    name: 'SRPeerStartup',
    needs: ['ExportIAM'],
    call: preparePeerStart,
  },
  { method: 'PUT', path: 'mts/applied-file', name: 'RecordAppliedFile', needs: ['ImportIAM'], call: acceptAppliedFile },
];
