/** Live request traces and server logs. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { tryDecodeUri } from '../../../../shared/base/values.js';
import type { LogLine, TraceLine } from '../../../../shared/client/admin/types.js';
import { clock, dateAndClock, latency, size } from '../base/format.js';
import { isStatusOnly, may } from '../base/session.js';
import { t } from '../base/text.js';
import { Checkbox, SearchInput } from '../ui/controls.js';
import { Empty, Problem } from '../ui/notes.js';
import { TabbedPage } from '../ui/page.js';
import { Table } from '../ui/table.js';
import { History } from './history.js';
import { useLines } from './lines.js';
import '../style/cluster.css';

export const Live = (): JSX.Element => (
  <TabbedPage
    title={t('Monitoring')}
    root="live"
    tabs={[
      {
        name: t('Trace'),
        part: 'requests',
        isAllowed: may('admin:ServerTrace') && !isStatusOnly(),
        view: () => <Requests />,
      },
      { name: t('Logs'), part: 'log', isAllowed: may('admin:ConsoleLog'), view: () => <Log /> },
      { name: t('History'), part: 'history', isAllowed: may('admin:ConsoleLog'), view: () => <History /> },
    ]}
  />
);

const contains = (text: string, wanted: string): boolean => text.toLowerCase().includes(wanted.toLowerCase());

const statusOf = ({ http }: TraceLine): number => http?.response.statuscode ?? 0;

function Requests(): JSX.Element {
  const [isPaused, setPaused] = useState(false);
  const [onlyErrors, setOnlyErrors] = useState(false);
  const [wanted, setWanted] = useState('');
  const { lines, error } = useLines<TraceLine>('trace', { s3: 'true', err: String(onlyErrors) }, isPaused);
  // The server filters only new requests, so the lines from before "Errors only" was selected are filtered here.
  const shown = lines
    .filter((line) => !onlyErrors || statusOf(line) >= 400)
    .filter(({ path, funcname, mts }) => contains(`${funcname} ${tryDecodeUri(path)} ${mts?.user ?? ''}`, wanted));
  return (
    <>
      <div class="finder">
        <SearchInput
          label={t('Filter')}
          placeholder={t('Filter by operation, path or user')}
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
            { title: t('User'), class: 'narrow-out' },
            { title: t('Duration'), class: 'number' },
            { title: t('Bytes'), class: 'number narrow-out' },
            { title: t('Client'), class: 'narrow-out' },
          ]}
        >
          {shown.map((line, index) => {
            const status = statusOf(line);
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
                <td class="narrow-out wrap">{line.mts?.user ?? '–'}</td>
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

const messageOf = ({ ConsoleMsg = '', error }: LogLine): string => ConsoleMsg.trim() || (error?.message ?? '');

const variablesOf = ({ error }: LogLine): string =>
  Object.entries(error?.variables ?? {})
    .map(([name, value]) => `${name}=${String(value)}`)
    .join(' ');

function Log(): JSX.Element {
  const [wanted, setWanted] = useState('');
  const { lines, error } = useLines<LogLine>('log', { limit: '200' }, false);
  const shown = lines.filter((line) => contains(`${line.level ?? ''} ${messageOf(line)} ${variablesOf(line)}`, wanted));
  return (
    <>
      <div class="finder">
        <SearchInput label={t('Filter')} value={wanted} onChange={setWanted} />
      </div>
      {error !== undefined && <Problem error={error} />}
      {shown.length === 0 && error === undefined && <Empty title={t('No log entries.')} />}
      {shown.length > 0 && (
        <Table class="dense" columns={[t('Time'), t('Level'), t('Message')]}>
          {shown.map((line, index) => (
            <tr key={`${line.time ?? ''}-${index}`}>
              <td class="when">{dateAndClock(line.time ?? 0)}</td>
              <td>
                <span
                  class={`state ${line.level === 'ERROR' || line.level === 'FATAL' ? 'bad' : line.level === 'INFO' ? 'good' : 'warn'}`}
                >
                  {line.level?.toLowerCase()}
                </span>
              </td>
              <td class="wrap">
                {messageOf(line)} <span class="hint">{variablesOf(line)}</span>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}
