/** The admin calls whose actions a policy can grant for individual buckets. */
import type { AdminCall } from '../context.js';
import { getBucketQuota, setBucketQuota } from './quota.js';
import { listRemoteTargets, removeRemoteTarget, setRemoteTarget } from './remote-targets.js';

const row = (method: string, path: string, name: string, action: string, call: AdminCall) =>
  ({ method, path, name, needs: [action], isAboutBucket: true, call }) as const;

export const BUCKET_CALLS = [
  row('GET', 'get-bucket-quota', 'GetBucketQuota', 'GetBucketQuota', getBucketQuota),
  row('PUT', 'set-bucket-quota', 'SetBucketQuota', 'SetBucketQuota', setBucketQuota),
  row('PUT', 'set-remote-target', 'SetRemoteTarget', 'SetBucketTarget', setRemoteTarget),
  row('GET', 'list-remote-targets', 'ListRemoteTargets', 'GetBucketTarget', listRemoteTargets),
  row('DELETE', 'remove-remote-target', 'RemoveRemoteTarget', 'SetBucketTarget', removeRemoteTarget),
];
