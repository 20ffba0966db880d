/** Live request traces and server logs. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { toError } from '../../../../shared/base/error-text.js';
import { tryDecodeUri } from '../../../../shared/base/values.js';
import type { LogLine, TraceLine } from '../../../../shared/client/admin/types.js';
import { stream } from '../base/admin.js';
import { clock, latency, size } from '../base/format.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { Checkbox, SearchInput } from '../ui/controls.js';
import { Empty, Problem } from '../ui/notes.js';
import { TabbedPage } from '../ui/page.js';
import { Table } from '../ui/table.js';
import { History } from './history.js';
import '../style/cluster.css';

const SHOWN_MAX = 300;
/** New events are drawn in batches at this interval, because a busy server sends them faster than a page can render. */
const DRAWN_EVERY_MS = 250;
const AGAIN_MS = 2000;

export const Live = (): JSX.Element => (
  <TabbedPage
    title={t('Monitoring')}
    root="live"
    tabs={[
      { name: t('Trace'), part: 'requests', isAllowed: may('admin:ServerTrace'), view: () => <Requests /> },
      { name: t('Logs'), part: 'log', isAllowed: may('admin:ConsoleLog'), view: () => <Log /> },
      { name: t('History'), part: 'history', isAllowed: may('admin:ConsoleLog'), view: () => <History /> },
    ]}
  />
);

/** Newest first. Reconnects after an outage. */
function useLines<T>(
  name: string,
  query: Readonly<Record<string, string>>,
  isPaused: boolean,
): { readonly lines: readonly T[]; readonly error: Error | undefined } {
  const [lines, setLines] = useState<readonly T[]>([]);
  const [error, setError] = useState<Error>();
  const waiting = useRef<T[]>([]);
  const asked = JSON.stringify(query);
  useEffect(() => {
    if (isPaused) return undefined;
    const closed = new AbortController();
    const listen = async (): Promise<void> => {
      while (!closed.signal.aborted) {
        for await (const line of stream<T>(name, query, closed.signal)) waiting.current.push(line);
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
    };
    listen().catch((reason: unknown) => {
      if (!closed.signal.aborted) setError(toError(reason));
    });
    const timer = setInterval(() => {
      if (waiting.current.length === 0) return;
      const fresh = waiting.current.splice(0).reverse();
      setLines((before) => [...fresh, ...before].slice(0, SHOWN_MAX));
    }, DRAWN_EVERY_MS);
    return () => {
      closed.abort();
      clearInterval(timer);
    };
  }, [name, asked, isPaused]);
  return { lines, error };
}

function Requests(): JSX.Element {
  const [isPaused, setPaused] = useState(false);
  const [onlyErrors, setOnlyErrors] = useState(false);
  const [wanted, setWanted] = useState('');
  const { lines, error } = useLines<TraceLine>('trace', { s3: 'true', err: String(onlyErrors) }, isPaused);
  const shown = lines.filter(({ path, funcname }) =>
    `${funcname} ${path}`.toLowerCase().includes(wanted.toLowerCase()),
  );
  return (
    <>
      <div class="finder">
        <SearchInput
          label={t('Filter')}
          placeholder={t('Filter by operation or path')}
          value={wanted}
          onChange={setWanted}
        />
        <Checkbox label={t('Errors only')} value={onlyErrors} onChange={setOnlyErrors} />
        <button type="button" onClick={() => setPaused(!isPaused)}>
          {isPaused ? t('Resume') : t('Pause')}
        </button>
      </div>
      {error !== undefined && <Problem error={error} />}
      {shown.length === 0 ? (
        error === undefined && <Empty title={t('Waiting for requests…')} />
      ) : (
        <Table
          class="dense"
          columns={[
            { title: t('Time'), class: 'narrow-out' },
            t('Operation'),
            t('Status'),
            t('Path'),
            { title: t('Duration'), class: 'number' },
            { title: t('Bytes'), class: 'number narrow-out' },
            { title: t('Client'), class: 'narrow-out' },
          ]}
        >
          {shown.map((line, index) => {
            const status = line.http?.response.statuscode ?? 0;
            return (
              <tr key={`${line.time}-${index}`}>
                <td class="narrow-out when">{clock(line.time)}</td>
                <td>{line.funcname.replace(/^s3\./, '')}</td>
                <td>
                  <span class={`state ${status >= 500 ? 'bad' : status >= 400 ? 'warn' : 'good'}`}>{status}</span>
                </td>
                <td class="code wrap">
                  {tryDecodeUri(line.path)}
                  {line.error !== undefined && <p class="hint">{line.error}</p>}
                </td>
                <td class="number">{latency(line.dur / 1e6)}</td>
                <td class="number narrow-out">{size(line.bytes ?? 0)}</td>
                <td class="narrow-out code">{line.http?.request.client ?? ''}</td>
              </tr>
            );
          })}
        </Table>
      )}
    </>
  );
}

function Log(): JSX.Element {
  const { lines, error } = useLines<LogLine>('log', { limit: '200' }, false);
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {lines.length === 0 && error === undefined && <Empty title={t('No log entries.')} />}
      {lines.length > 0 && (
        <Table class="dense" columns={[t('Time'), t('Level'), t('Message')]}>
          {lines.map((line, index) => (
            <tr key={`${line.time ?? ''}-${index}`}>
              <td class="when">{clock(line.time ?? 0)}</td>
              <td>
                <span
                  class={`state ${line.level === 'ERROR' || line.level === 'FATAL' ? 'bad' : line.level === 'INFO' ? 'good' : 'warn'}`}
                >
                  {line.level?.toLowerCase()}
                </span>
              </td>
              <td class="wrap">
                {line.ConsoleMsg === undefined || line.ConsoleMsg === '' ? line.error?.message : line.ConsoleMsg.trim()}
                {line.error?.variables !== undefined && (
                  <span class="hint">
                    {' '}
                    {Object.entries(line.error.variables)
                      .map(([name, value]) => `${name}=${String(value)}`)
                      .join(' ')}
                  </span>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}
