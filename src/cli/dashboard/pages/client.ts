import { shell } from '../../../shared/base/index.js';
import type { ClientLoad } from '../../operations/index.js';
import { clientId } from '../lists.js';
import { byteRateText, rateText } from '../panels/panel.js';
import { pageOf } from './page.js';

/**
 * Parses an ID made by `clientId`. A client without credentials has an empty user there, but is named `anonymous` in
 * the cluster's event history.
 */
function clientOf(id: string): { readonly user: string; readonly address: string } {
  const [user, address] = JSON.parse(id) as [string, string];
  return { user: user || 'anonymous', address };
}

export const clientPage = pageOf<ClientLoad>({
  items: ({ clients = [] }) => clients,
  idOf: clientId,
  title: (id) => `Client ${clientOf(id).user} at ${clientOf(id).address}`,
  whenMissing: 'The last sample has no request of this client.',
  facts: ({ operation }) => [['Most frequent operation', operation.replace(/^s3\./, '')]],
  figures: [
    { name: 'requests', of: ({ requestsPerSecond }) => requestsPerSecond, show: rateText, tone: 'accent' },
    { name: 'bytes', of: ({ bytesPerSecond }) => bytesPerSecond, show: byteRateText, tone: 'good' },
  ],
  history: (id) => ({ user: clientOf(id).user }),
  command: (id, alias) => shell`mts cluster events --user ${clientOf(id).user} ${alias}`,
});
