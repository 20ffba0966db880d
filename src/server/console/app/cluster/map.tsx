/** The cluster overview: failure tolerance, problems, and the drives of each erasure set. */
import type { JSX } from 'preact';
import type { ClusterState, DriveView, NodeView, SetView } from '../../../../shared/health/status/cluster-views.js';
import { count, duration, latency, percent, size } from '../base/format.js';
import type { Loaded } from '../base/load.js';
import { t } from '../base/text.js';
import { Icon } from '../ui/icon.js';
import { Meter } from '../ui/meter.js';
import { Pending, Problem } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import { ReplicationLags } from './replication.js';
import { Maintenance } from './maintenance.js';
import { healthLabel, toleranceSentence, driveLabels, type ClusterSnapshot } from './state.js';
import { StoredParity } from './stored-parity.js';

export function ClusterMap({ now }: { readonly now: Loaded<ClusterSnapshot> }): JSX.Element {
  const { value, error } = now;
  if (value === undefined) return <Pending of={now} />;
  const { state, problem } = value;
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {problem !== undefined && <Problem error={problem} />}
      <HealthSummary state={state} />
      <Troubles state={state} />
      {state.parity > 0 && <StoredParity state={state} />}
      {state.sets.map((set) => (
        <SetMap key={`${set.pool}-${set.set}`} set={set} />
      ))}
      {state.strays.length > 0 && (
        <section class="set">
          <h2>{t('Drives outside any erasure set')}</h2>
          <DriveTable drives={state.strays} />
        </section>
      )}
      <Nodes nodes={state.nodes} />
      {state.maintenance !== undefined && <Maintenance decisions={state.maintenance} />}
      {state.replication !== undefined && <ReplicationLags lags={state.replication} />}
    </>
  );
}

function HealthSummary({ state }: { readonly state: ClusterState }): JSX.Element {
  const { health, drivesOnline, drivesOffline, objects, usedByObjectsBytes, rawTotalBytes, rawUsedBytes } = state;
  const { name, tone } = healthLabel(health);
  const share = rawTotalBytes === 0 ? 0 : rawUsedBytes / rawTotalBytes;
  return (
    <section class={`verdict ${tone}`}>
      <div>
        <p class="verdict-word">{name}</p>
        <p>{toleranceSentence(state)}</p>
      </div>
      <dl>
        <div>
          <dt>{t('Drives online')}</dt>
          <dd>
            {drivesOnline} / {drivesOnline + drivesOffline}
          </dd>
        </div>
        <div>
          <dt>{t('Objects')}</dt>
          <dd>{objects === undefined ? '–' : count(objects)}</dd>
        </div>
        <div>
          <dt>{t('Object data')}</dt>
          <dd>{usedByObjectsBytes === undefined ? '–' : size(usedByObjectsBytes)}</dd>
        </div>
        <div>
          <dt>{t('Capacity used')}</dt>
          <dd>
            {percent(rawUsedBytes, rawTotalBytes)}
            <Meter
              label={t('Capacity used')}
              value={share}
              tone={share > 0.9 ? 'bad' : share > 0.75 ? 'warn' : 'plain'}
            />
          </dd>
        </div>
      </dl>
    </section>
  );
}

/** Each problem with its remedy. */
function Troubles({ state }: { readonly state: ClusterState }): JSX.Element | null {
  const drives = [...state.sets.flatMap((set) => set.drives), ...state.strays].filter(
    (drive) => drive.state !== 'online' || drive.isHindered || drive.missedChanges > 0,
  );
  const nodes = state.nodes.filter(({ state: word, reason }) => word !== 'online' || reason !== '');
  const { unreadable = [], warnings = [] } = state;
  if (drives.length + nodes.length + unreadable.length + warnings.length === 0) return null;
  return (
    <section>
      <h2>{t('Needs attention')}</h2>
      <ul class="troubles">
        {nodes.map((node) => (
          <li key={node.endpoint} class={node.state === 'online' ? 'warn' : 'bad'}>
            <Icon name="warning" />
            <div>
              <b>{node.endpoint}</b>
              {node.state === 'offline' && (
                <p>{t('The server is unreachable. Check that it is running and that the network is up.')}</p>
              )}
              {node.state === 'initializing' && <p>{t('The server is starting.')}</p>}
              {node.isClockSkewed === true && <p>{t('The clocks of the servers differ.')}</p>}
              {node.reason !== '' && <p class="hint">{node.reason}</p>}
            </div>
          </li>
        ))}
        {drives.map((drive) => (
          <Trouble key={`${drive.pool}-${drive.set}-${drive.slot}-${drive.endpoint}`} drive={drive} />
        ))}
        {unreadable.map(({ bucket, key, reason }) => (
          <li key={`${bucket}/${key}`} class="bad">
            <Icon name="warning" />
            <div>
              <b>{`${bucket}/${key}`}</b>
              <p>{t('The object cannot be read. mts cluster losses shows how to restore it.')}</p>
              <p class="hint">{reason}</p>
            </div>
          </li>
        ))}
        {warnings.map((warning) => (
          <li key={warning} class="warn">
            <Icon name="warning" />
            <p>{warning}</p>
          </li>
        ))}
      </ul>
    </section>
  );
}

function Trouble({ drive }: { readonly drive: DriveView }): JSX.Element {
  const { state, endpoint, remark, healing, missedChanges } = drive;
  const { name, tone, advice } = driveLabels(state);
  // The general advice assumes that the server uses or formats the drive. The remark says why it does not.
  const isExplained = (state === 'misplaced' || state === 'unformatted') && !drive.isWritable && remark !== '';
  return (
    <li class={tone}>
      <Icon name={state === 'healing' ? 'heal' : 'warning'} />
      <div>
        <b>{endpoint === '' ? t('Slot {number}', { number: drive.slot + 1 }) : endpoint}</b>{' '}
        <span class="badge">{name}</span>
        {advice !== '' && !isExplained && <p>{advice}</p>}
        {missedChanges > 0 && (
          <p>{t('{count|missed write is|missed writes are} queued for healing.', { count: missedChanges })}</p>
        )}
        {remark !== '' && (missedChanges === 0 || !drive.isWritable) && <p class="hint">{remark}</p>}
        {healing?.percent !== undefined && (
          <Meter label={t('Healing progress')} value={healing.percent / 100} tone="good" />
        )}
      </div>
    </li>
  );
}

function SetMap({ set }: { readonly set: SetView }): JSX.Element {
  const { name, tone } = healthLabel(set.health);
  return (
    <section class="set">
      <header>
        <h2>{t('Pool {pool}, erasure set {set}', { pool: set.pool + 1, set: set.set + 1 })}</h2>
        <span class={`state ${tone}`}>{name}</span>
        <span class="hint">
          {t('{data} data + {parity} parity. Drive failures tolerated: {reads} for reads, {writes} for writes', {
            data: set.size - set.parity,
            parity: set.parity,
            reads: Math.max(0, set.readFailuresLeft),
            writes: Math.max(0, set.writeFailuresLeft),
          })}
        </span>
      </header>
      <ol class="tiles" aria-hidden="true">
        {set.drives.map((drive) => (
          <Tile key={drive.slot} drive={drive} />
        ))}
      </ol>
      <details open={set.size <= 8}>
        <summary>{t('Drives')}</summary>
        <DriveTable drives={set.drives} />
      </details>
    </section>
  );
}

/** A drive with its fill level. The letter repeats the state that the colour shows. */
function Tile({ drive }: { readonly drive: DriveView }): JSX.Element {
  const { letter, tone, name } = driveLabels(drive.state);
  const part = drive.healing?.percent ?? ((drive.usedBytes ?? 0) * 100) / Math.max(1, drive.totalBytes ?? 1);
  return (
    <li class={tone} title={`${drive.endpoint}: ${name}`}>
      <i style={{ height: `${part}%` }} />
      <span>{drive.slot + 1}</span>
      <b>{letter}</b>
    </li>
  );
}

function DriveTable({ drives }: { readonly drives: readonly DriveView[] }): JSX.Element {
  return (
    <Table
      columns={[
        t('Drive'),
        t('Status'),
        { title: t('Used'), class: 'number' },
        { title: t('Latency'), class: 'number narrow-out' },
      ]}
    >
      {drives.map((drive) => {
        const { tone, name } = driveLabels(drive.state);
        const healed = drive.healing?.percent;
        return (
          <tr key={`${drive.slot}-${drive.endpoint}`}>
            <th scope="row" class="code wrap">
              {drive.endpoint === '' ? '–' : drive.endpoint}
            </th>
            <td>
              <span class={`state ${tone}`}>
                {name}
                {healed !== undefined && ` ${Math.floor(healed)} %`}
              </span>
            </td>
            <td class="number">
              {drive.totalBytes === undefined
                ? '–'
                : `${percent(drive.usedBytes ?? 0, drive.totalBytes)} / ${size(drive.totalBytes)}`}
            </td>
            <td class="number narrow-out">{drive.latencyMs === undefined ? '–' : latency(drive.latencyMs)}</td>
          </tr>
        );
      })}
    </Table>
  );
}

function Nodes({ nodes }: { readonly nodes: readonly NodeView[] }): JSX.Element {
  return (
    <section class="set">
      <h2>{t('Servers')}</h2>
      <Table
        columns={[
          t('Server'),
          t('Status'),
          { title: t('Drives'), class: 'number' },
          { title: t('Uptime'), class: 'narrow-out' },
          { title: t('Version'), class: 'narrow-out' },
        ]}
      >
        {nodes.map((node) => (
          <tr key={node.endpoint}>
            <th scope="row" class="code wrap">
              {node.endpoint}
            </th>
            <td>
              <span class={`state ${node.state === 'online' ? 'good' : node.state === 'offline' ? 'bad' : 'warn'}`}>
                {node.state === 'online' ? t('online') : node.state === 'offline' ? t('offline') : t('starting')}
              </span>
            </td>
            <td class="number">
              {node.drivesOnline} / {node.drivesTotal}
            </td>
            <td class="narrow-out">{node.state === 'online' ? duration(node.uptimeMs) : '–'}</td>
            <td class="narrow-out">{node.version}</td>
          </tr>
        ))}
      </Table>
    </section>
  );
}
