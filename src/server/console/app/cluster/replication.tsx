/** The replication lag to each remote server. */
import type { JSX } from 'preact';
import type { ReplicationLag } from '../../../../shared/client/admin/types.js';
import { count, duration, size } from '../base/format.js';
import { t } from '../base/text.js';
import { Table } from '../ui/table.js';

export function lagText(lag: Pick<ReplicationLag, 'online' | 'count' | 'bytes' | 'oldestAgeSeconds'>): string {
  const values = { count: lag.count, size: size(lag.bytes), age: duration(lag.oldestAgeSeconds * 1000) };
  const backlog = lag.count === 0 ? t('Up to date') : t('{count|change|changes} pending ({size}), lag {age}', values);
  return lag.online ? backlog : `${t('The target is offline.')} ${backlog}`;
}

export const ReplicationLags = ({ lags }: { readonly lags: readonly ReplicationLag[] }): JSX.Element => (
  <section class="set">
    <h2>{t('Bucket replication')}</h2>
    <Table columns={[t('Target'), { title: t('Buckets'), class: 'number narrow-out' }, t('Status')]}>
      {lags.map((lag) => (
        <tr key={lag.endpoint}>
          <th scope="row" class="code wrap label">
            {lag.endpoint}
          </th>
          <td class="number narrow-out">{count(lag.buckets)}</td>
          <td>
            {lagText(lag)}
            {lag.lastError !== undefined && <p class="hint wrap">{lag.lastError}</p>}
          </td>
        </tr>
      ))}
    </Table>
  </section>
);
