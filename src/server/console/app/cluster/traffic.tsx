/** Charts of requests, errors, throughput and time to first byte, sampled while the view is open. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { trafficRates, type TrafficRates, type TrafficSample } from '../../../../shared/health/status/prometheus.js';
import { adminGet } from '../base/admin.js';
import { count, latency, rate, size } from '../base/format.js';
import { useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { Chart } from '../ui/chart.js';
import { Problem, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';

interface Counts {
  readonly requests: number;
  readonly errors4xx: number;
  readonly errors5xx: number;
  readonly inflight: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  /** The histogram of the time to first byte: the number of requests in each interval, not cumulative. */
  readonly firstByte: readonly number[];
}

interface Traffic {
  readonly atMs: number;
  readonly operations: Readonly<Record<string, Counts>>;
  readonly firstByteBounds: readonly number[];
}

const EVERY_MS = 3000;
/** The number of samples that a chart shows: ten minutes. */
const LENGTH = 200;

function sampleOf({ atMs, operations, firstByteBounds }: Traffic): TrafficSample {
  const all = Object.values(operations);
  const total = (of: (one: Counts) => number): number => all.reduce((sum, one) => sum + of(one), 0);
  let below = 0;
  return {
    atMs,
    requests: total(({ requests }) => requests),
    errors: total(({ errors4xx, errors5xx }) => errors4xx + errors5xx),
    receivedBytes: total(({ receivedBytes }) => receivedBytes),
    sentBytes: total(({ sentBytes }) => sentBytes),
    inflight: total(({ inflight }) => inflight),
    firstByte: [...firstByteBounds, Infinity].map((bound, index) => {
      below += total(({ firstByte }) => firstByte[index] ?? 0);
      return [bound * 1000, below] as const;
    }),
  };
}

export function TrafficView(): JSX.Element {
  const { value, error } = useLoad((signal) => adminGet<Traffic>('mts/traffic', {}, signal), 'traffic', EVERY_MS);
  const last = useRef<TrafficSample>();
  const [history, setHistory] = useState<readonly TrafficRates[]>([]);
  useEffect(() => {
    if (value === undefined) return;
    const now = sampleOf(value);
    const before = last.current;
    last.current = now;
    if (before !== undefined) setHistory((rates) => [...rates, trafficRates(before, now)].slice(-LENGTH));
  }, [value]);
  if (value === undefined) return error === undefined ? <Waiting /> : <Problem error={error} />;
  const series = (of: (rates: TrafficRates) => number | undefined): (number | undefined)[] => history.map(of);
  const perSecond = (value: number): string => `${count(value)}/s`;
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      <div class="charts">
        <Chart
          title={t('Requests')}
          format={perSecond}
          length={LENGTH}
          series={[
            { name: t('Total'), tone: 'a', values: series((one) => one.requestsPerSecond) },
            { name: t('Errors'), tone: 'bad', values: series((one) => one.errorsPerSecond) },
          ]}
        />
        <Chart
          title={t('Throughput')}
          format={rate}
          length={LENGTH}
          series={[
            { name: t('Received'), tone: 'a', values: series((one) => one.receivedBytesPerSecond) },
            { name: t('Sent'), tone: 'b', values: series((one) => one.sentBytesPerSecond) },
          ]}
        />
        <Chart
          title={t('Time to first byte')}
          format={latency}
          length={LENGTH}
          series={[
            { name: t('p50'), tone: 'a', values: series((one) => one.p50Ms) },
            { name: t('p99'), tone: 'b', values: series((one) => one.p99Ms) },
          ]}
        />
      </div>
      <Operations operations={value.operations} />
    </>
  );
}

function Operations({ operations }: Pick<Traffic, 'operations'>): JSX.Element {
  const rows = Object.entries(operations).sort(([, a], [, b]) => b.requests - a.requests);
  return (
    <section class="set">
      <h2>{t('Requests by operation since server start')}</h2>
      <Table
        columns={[
          t('Operation'),
          { title: t('Requests'), class: 'number' },
          { title: t('4xx errors'), class: 'number' },
          { title: t('5xx errors'), class: 'number' },
          { title: t('Received'), class: 'number narrow-out' },
          { title: t('Sent'), class: 'number narrow-out' },
        ]}
      >
        {rows.map(([name, { requests, errors4xx, errors5xx, receivedBytes, sentBytes }]) => (
          <tr key={name}>
            <th scope="row" class="wrap">
              {name}
            </th>
            <td class="number">{count(requests)}</td>
            <td class="number">{count(errors4xx)}</td>
            <td class={`number${errors5xx > 0 ? ' bad' : ''}`}>{count(errors5xx)}</td>
            <td class="number narrow-out">{size(receivedBytes)}</td>
            <td class="number narrow-out">{size(sentBytes)}</td>
          </tr>
        ))}
      </Table>
    </section>
  );
}
