/**
 * The calls about provisioning files, which declare the buckets and identities that a server should have. They report
 * how the server differs from the file that it started with, and which secret keys are retired: replaced or removed, so
 * that a file may set them again only with a confirmation.
 */
import { isUnknownAdminCall, type RetiredAccounts } from '../../../shared/client/index.js';
import { defineSchema, parseJson, SchemaError, validate } from '../../../shared/encoding/index.js';
import { retiredAccountSchema } from '../../iam/index.js';
import type { Sites } from '../../sites/index.js';
import type { AdminCall, AdminRequest } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readLargeJson } from '../sealed.js';

/** The size of the largest provisioning file. A request body is smaller, because it has only the file's names. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;
const PEER_TIMEOUT_MS = 3000;
const PEER_PATH = 'site-replication/peer/startup';

const namesSchema = defineSchema((v) => v.array(v.string()));
const retiredSchema = defineSchema((v) =>
  v.openFields({ accounts: v.array(retiredAccountSchema(v)), unknown: v.array(v.string()) }),
);

/**
 * The differences contain the names of users and access keys. A caller without `admin:ExportIAM` therefore gets only
 * their number, in `hidden`.
 */
const listDifferences: AdminCall = async ({ provisioning }, { may }) => {
  const { file = '', differences = [] } = (await provisioning?.report({ isFresh: true })) ?? {};
  const isShown = may('admin:ExportIAM', '');
  return { json: { file, differences: isShown ? differences : [], hidden: isShown ? 0 : differences.length } };
};

async function namesIn(request: AdminRequest): Promise<readonly string[]> {
  try {
    return validate(namesSchema, parseJson(await readLargeJson(request, BODY_BYTES_MAX)));
  } catch (error) {
    throw error instanceof SchemaError ? invalidArgument(error.message) : error;
  }
}

/**
 * The retired secret keys that the peer sites have recorded. A site records only keys that it has had itself, so this
 * site misses a key that was set and removed while it was offline. In site replication, every identity change is made
 * first on one site, the primary, so only that site's response is required. If the primary does not respond, all
 * `names` are returned as `unknown`.
 */
async function retiredOnPeers(sites: Sites, names: readonly string[]): Promise<RetiredAccounts[]> {
  const call = { body: Buffer.from(JSON.stringify(names)), timeoutMs: PEER_TIMEOUT_MS };
  const replies = (await sites.peers()).map(async (site): Promise<RetiredAccounts> => {
    try {
      const client = await (await sites.service()).context.clients.of(site);
      return validate(retiredSchema, parseJson(await client.call('PUT', PEER_PATH, call)));
    } catch (error) {
      // MinIO keeps no retired secret keys.
      const isRequired = !isUnknownAdminCall(error) && (await sites.primaryStatus())?.name === site.name;
      return { accounts: [], unknown: isRequired ? names : [] };
    }
  });
  return Promise.all(replies);
}

const listRetiredSecrets: AdminCall = async ({ retiredSecrets, sites }, request) => {
  const names = await namesIn(request);
  const all = [await retiredSecrets.of(names), ...(await retiredOnPeers(sites, names))];
  return { json: { accounts: all.flatMap((one) => one.accounts), unknown: all.flatMap((one) => one.unknown) } };
};

/**
 * Responds to a peer site's `retiredOnPeers`. `pendingChanges` is only for a peer that runs mts 0.6, which waits at
 * start-up until the field is 0.
 */
const listOwnRetiredSecrets: AdminCall = async ({ retiredSecrets }, request) => ({
  json: { pendingChanges: 0, ...(await retiredSecrets.of(await namesIn(request))) },
});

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
    path: 'mts/retired-secrets',
    name: 'ListRetiredSecrets',
    needs: ['ExportIAM'],
    call: listRetiredSecrets,
  },
  { method: 'PUT', path: PEER_PATH, name: 'SRPeerStartup', needs: ['ExportIAM'], call: listOwnRetiredSecrets },
];
