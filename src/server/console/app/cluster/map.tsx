/** The cluster overview: failure tolerance, problems, and the drives of each erasure set. */
import type { JSX } from 'preact';
import type { ClusterState, DriveView, NodeView, SetView } from '../../../../shared/health/status/cluster-views.js';
import { phrase, phraseText, sentencesText } from '../../../../shared/health/status/phrases.js';
import { summaryOf } from '../../../../shared/health/status/summary.js';
import { count, duration, latency, percent, size } from '../base/format.js';
import type { Loaded } from '../base/load.js';
import { t } from '../base/text.js';
import { Meter } from '../ui/meter.js';
import { Pending, Problem } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import { ReplicationLags } from './replication.js';
import { Maintenance } from './maintenance.js';
import { Problems } from './problems.js';
import { healthLabel, driveLabels, LEVEL_TONES, problemsIn, statusTexts, type ClusterSnapshot } from './state.js';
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
      <Problems state={state} />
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
      {state.parity > 0 && <StoredParity state={state} />}
      {state.maintenance !== undefined && <Maintenance decisions={state.maintenance} />}
      {state.replication !== undefined && <ReplicationLags lags={state.replication} />}
    </>
  );
}

function HealthSummary({ state }: { readonly state: ClusterState }): JSX.Element {
  const { drivesOnline, drivesOffline, objects, usedByObjectsBytes, rawTotalBytes, rawUsedBytes } = state;
  const { level, service, tolerance } = summaryOf(state, problemsIn(state).length > 0);
  const share = rawTotalBytes === 0 ? 0 : rawUsedBytes / rawTotalBytes;
  return (
    <section class={`verdict ${LEVEL_TONES[level]}`}>
      <div>
        <p class="verdict-word">{phraseText(phrase(level), statusTexts())}</p>
        <p>{sentencesText([service, tolerance], statusTexts())}</p>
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

/**
 * A tile for one drive. Its bar shows the used space, or the progress while the drive is healing. The colour and the
 * letter both show the drive's state.
 */
function Tile({ drive }: { readonly drive: DriveView }): JSX.Element {
  const { letter, tone, name } = driveLabels(drive);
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
        const { tone, name } = driveLabels(drive);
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
              {node.cordon !== undefined && (
                <>
                  {' '}
                  <span class="state warn">{t('cordoned')}</span>
                </>
              )}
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
