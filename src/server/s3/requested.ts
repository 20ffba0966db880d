/** Who made a request, in the form that the cluster's event history stores with each change. */
import type { IncomingMessage } from 'node:http';
import type { Requested } from '../../shared/history/index.js';
import { clientOf } from '../../shared/net/index.js';
import { SITE_ACCESS_KEY, type Authority, type Requester } from '../iam/index.js';

export function requestedBy(authority: Authority, who: Requester | undefined, message: IncomingMessage): Requested {
  const { address } = clientOf(message);
  if (who === undefined) return { user: 'anonymous', service: 'anonymous', address };
  const { user, accessKey } = who;
  if (accessKey === SITE_ACCESS_KEY) return { user: 'replication', service: 'replication', address };
  const kind = authority.kindOf(accessKey);
  if (kind === 'own') return { user: 'provisioning', service: 'provisioning' };
  return kind === 'access-key' ? { user, accessKey, address } : { user, address };
}
