/** The cluster's event history, with the same wording as `mts cluster events`. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { eventText, gapText } from '../../../../shared/health/status/history/sentences.js';
import type { EventKind, HistoryEvent, HistoryResponse } from '../../../../shared/history/events.js';
import { adminGet } from '../base/admin.js';
import { time } from '../base/format.js';
import { useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { statusTexts } from '../cluster/state.js';
import { SearchInput, Select } from '../ui/controls.js';
import { Empty, Pending, Problem } from '../ui/notes.js';
import { Table } from '../ui/table.js';

const EVERY_MS = 10_000;
const SHOWN_MAX = 500;

const kindLabels = (): Record<EventKind, string> => ({
  problem: t('Problem'),
  node: t('Node'),
  job: t('Job'),
  admin: t('Administration'),
  objects: t('Deletion'),
});

export function History(): JSX.Element {
  const [days, setDays] = useState('1');
  const [kind, setKind] = useState('');
  const [wanted, setWanted] = useState('');
  const load = (signal: AbortSignal): Promise<HistoryResponse> => {
    const since = String(Date.now() - Number(days) * 86_400_000);
    return adminGet('mts/history', { since, kinds: kind || undefined }, signal);
  };
  const history = useLoad(load, `${days} ${kind}`, EVERY_MS);
  const periods = [1, 7, 30, 90].map((count) => [String(count), t('Last {count|day|days}', { count })] as const);
  const kinds = [['', t('All kinds')] as const, ...Object.entries(kindLabels())];
  return (
    <>
      <div class="finder">
        <SearchInput label={t('Filter')} value={wanted} onChange={setWanted} />
        <Select label={t('Period')} options={periods} value={days} onChange={setDays} />
        <Select label={t('Kind')} options={kinds} value={kind} onChange={setKind} />
      </div>
      {history.value === undefined ? (
        <Pending of={history} />
      ) : (
        <>
          {history.error !== undefined && <Problem error={history.error} />}
          <Events history={history.value} wanted={wanted.toLowerCase()} />
        </>
      )}
    </>
  );
}

function Events({ history, wanted }: { readonly history: HistoryResponse; readonly wanted: string }): JSX.Element {
  const labels = kindLabels();
  const rows = history.events
    .map((event) => ({ event, text: eventText(event, time, statusTexts()) }))
    .filter(({ text }) => text.toLowerCase().includes(wanted))
    .reverse();
  return (
    <>
      {history.unreachable.map((gap) => (
        <Problem key={gap.node} error={new Error(gapText(gap, statusTexts()))} />
      ))}
      {rows.length === 0 ? (
        <Empty title={t('No matching events.')} />
      ) : (
        <Table class="dense" columns={[t('Time'), { title: t('Kind'), class: 'narrow-out' }, t('Event')]}>
          {rows.slice(0, SHOWN_MAX).map(({ event, text }) => (
            <tr key={event.id}>
              <td class="when">{time(event.startMs)}</td>
              <td class="narrow-out">
                <span class={toneOf(event)}>{labels[event.kind]}</span>
              </td>
              <td class="wrap">{text}</td>
            </tr>
          ))}
        </Table>
      )}
      {(history.isTruncated || rows.length > SHOWN_MAX) && (
        <p class="hint">{t('Older events are left out. Use a filter, or run mts cluster events.')}</p>
      )}
    </>
  );
}

const toneOf = (event: HistoryEvent): string | undefined =>
  event.kind === 'problem' ? `state ${event.severity === 'critical' ? 'bad' : 'warn'}` : undefined;
