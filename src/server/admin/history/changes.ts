/**
 * Which admin calls are recorded in the history, the cluster's stored log of events, and with which details. Every call
 * that succeeds with a method other than GET counts as a change, so a new route needs nothing here unless it only
 * reads. A handler adds details with `request.note`.
 */
import type { Recorder, Requested } from '../../../shared/history/index.js';
import type { Query } from '../../s3/index.js';
import type { AdminRequest, AdminResponse } from '../context.js';

/** These calls use POST or PUT, but change nothing that an operator would look for in the history. */
export const UNRECORDED_CALLS: ReadonlySet<string> = new Set([
  'BackgroundHealStatus',
  'DryRunBatchJob',
  'InspectData',
  'KMSStatus',
  'ListRetiredSecrets',
  'OwnPermissions',
  'PlanResize',
  'Profile',
  'ReplicationDiff',
  'SimulatePolicy',
  'SRPeerCheckpoint',
  'SRPeerHint',
  'SRPeerMissingVersions',
  'SRPeerSnapshot',
  'SRPeerStartup',
]);

/**
 * Maps each query parameter that is recorded to its name in the event's details. Other parameters are not recorded, so
 * that no secret can get into the history.
 */
const PARAMETERS: Readonly<Record<string, string>> = {
  accessKey: 'accessKey',
  action: 'action',
  arn: 'target',
  drive: 'drive',
  fingerprint: 'fingerprint',
  force: 'force',
  group: 'group',
  id: 'id',
  'key-id': 'name',
  name: 'name',
  node: 'node',
  operation: 'operation',
  policyName: 'policy',
  pool: 'pool',
  status: 'status',
  target: 'target',
  tier: 'name',
  user: 'user',
};

/** In these calls, `accessKey` is the name of a user, and `name` that of a policy. */
const USER_CALLS = ['AddUser', 'RemoveUser', 'SetUserStatus', 'AddSSHKey', 'RemoveSSHKey'];
const POLICY_CALLS = ['AddCannedPolicy', 'RemoveCannedPolicy'];

interface Call extends Pick<AdminRequest, 'method' | 'query' | 'rest'> {
  readonly name: string;
  readonly by: Requested;
}

export class PendingChange {
  readonly #noted: Record<string, string> = {};
  #isChange: boolean;

  constructor(
    private readonly call: Call,
    private readonly recorder: Recorder,
  ) {
    this.#isChange = call.method !== 'GET' && !UNRECORDED_CALLS.has(call.name);
  }

  note(details: Parameters<AdminRequest['note']>[0]): void {
    if (details === 'unrecorded') this.#isChange = false;
    else for (const [name, text = ''] of Object.entries(details)) if (text !== '') this.#noted[name] = text;
  }

  record(noted: Readonly<Record<string, string>>): void {
    const { name, query, rest, by } = this.call;
    const { bucket = query.get('bucket'), ...details } = { ...detailsOf(name, query, rest), ...noted };
    this.recorder.changed(by, name, bucket || undefined, details);
  }

  /**
   * Records the change. A call that streams its response works while it streams, so it is recorded when the stream
   * ends.
   */
  succeeded(answer: AdminResponse): AdminResponse {
    if (!this.#isChange) return answer;
    const record = (): void => this.record(this.#noted);
    if ('stream' in answer) return { ...answer, stream: (write, signal) => answer.stream(write, signal).then(record) };
    record();
    return answer;
  }
}

/** @param rest the part of the URL path after the route, such as the name of a tier */
function detailsOf(name: string, query: Query, rest: string): Record<string, string> {
  const renamed = {
    ...PARAMETERS,
    ...(USER_CALLS.includes(name) && { accessKey: 'user' }),
    ...(POLICY_CALLS.includes(name) && { name: 'policy' }),
    userOrGroup: query.get('isGroup') === 'true' ? 'group' : 'user',
  };
  const given = Object.entries(renamed).map(([parameter, detail]) => [detail, query.get(parameter) ?? ''] as const);
  return Object.fromEntries([...given, ['name', rest] as const].filter(([, value]) => value !== ''));
}
