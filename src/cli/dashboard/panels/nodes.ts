import {
  distinctNames,
  formatRoughDuration,
  formatTightSize,
  nodeMark,
  stopText,
  withoutDomain,
} from '../../views/index.js';
import type { NodeView } from '../../operations/index.js';
import type { PanelBox } from '../layout.js';
import { span, type Line } from '../line.js';
import { chosenId, nodeItems } from '../lists.js';
import type { State } from '../state.js';
import { emptyList, listTitle, type PanelContent } from './panel.js';
import { rowsAround } from './rows.js';

/** A clock offset of at least this much is shown. */
const CLOCK_WARNING_MS = 1000;
/** The columns that a row needs besides the node's name to show everything up to and including the uptime. */
const STATE_COLUMNS = 22;
/** Replaces STATE_COLUMNS if the nodes report their load: the columns up to and including the network traffic. */
const LOAD_COLUMNS = 25;
/** The uptime and the version follow the load only if this many columns are left. */
const DETAIL_COLUMNS = 20;

export function nodesPanel(state: State, { width, height }: PanelBox): PanelContent {
  const items = nodeItems(state);
  const all = (state.value.cluster?.nodes ?? []).map(({ endpoint }) => endpoint);
  const hasLoad = items.some(({ resources }) => resources !== undefined);
  const isWide = all.every(({ length }) => length <= width - (hasLoad ? LOAD_COLUMNS : STATE_COLUMNS));
  const nameOf = distinctNames(all, isWide ? String : withoutDomain);
  const nameColumns = Math.max(0, ...items.map(({ endpoint }) => nameOf(endpoint).length));
  const hasDetails = !hasLoad || width >= nameColumns + LOAD_COLUMNS + DETAIL_COLUMNS;
  return {
    title: listTitle('Nodes', items.length, state.filters.nodes) + (hasLoad ? ': CPU, memory, network' : ''),
    lines:
      items.length === 0
        ? emptyList(state.filters.nodes, 'The server did not report its nodes.')
        : rowsAround({
            items,
            width,
            height: height - 1,
            isActive: state.panel === 'nodes',
            row: (node) => nodeRow(node, nameOf(node.endpoint).padEnd(nameColumns), hasDetails),
            chosen: items.findIndex(({ endpoint }) => endpoint === chosenId('nodes', state)),
          }),
  };
}

function nodeRow(node: NodeView, name: string, hasDetails: boolean): Line {
  const { symbol, tone } = nodeMark(node);
  const isOnline = node.state === 'online';
  return [
    span(`${symbol} `, tone),
    span(`${name} `),
    span(`${node.drivesOnline}/${node.drivesTotal} `, node.drivesOnline === node.drivesTotal ? 'plain' : 'warn'),
    ...(isOnline ? [] : [span(`${node.state} `, tone)]),
    ...(node.cordon === undefined ? [] : [span('cordoned ', 'warn')]),
    ...clock(node),
    ...(isOnline ? [span(loadText(node))] : []),
    ...(isOnline && hasDetails ? [span(`up ${formatRoughDuration(node.uptimeMs)} `)] : []),
    ...(hasDetails ? [span(node.version, 'dim')] : []),
  ];
}

export function memoryPercent({ resources }: NodeView): number | undefined {
  const { memoryUsedBytes: used, memoryTotalBytes: total } = resources ?? {};
  return used === undefined || total === undefined || total === 0 ? undefined : (used * 100) / total;
}

/** CPU usage, memory usage, and the sum of the received and sent bytes per second. */
function loadText(node: NodeView): string {
  if (node.resources === undefined) return '';
  const { cpuPercent, receivedBytesPerSecond: received, sentBytesPerSecond: sent } = node.resources;
  const percent = (value: number | undefined): string =>
    (value === undefined ? '-' : `${Math.floor(value)}%`).padStart(3);
  const network =
    received === undefined || sent === undefined ? '-' : `${formatTightSize(Math.round(received + sent))}/s`;
  return `${percent(cpuPercent)} ${percent(memoryPercent(node))} ${network.padStart(8)} `;
}

function clock({ clockOffsetMs }: NodeView): Line {
  if (clockOffsetMs === undefined || Math.abs(clockOffsetMs) < CLOCK_WARNING_MS) return [];
  return [span(`clock ${clockOffsetMs < 0 ? '-' : '+'}${(Math.abs(clockOffsetMs) / 1000).toFixed(1)}s `, 'bad')];
}

export function nodeDetail(state: State): string {
  const node = nodeItems(state).find(({ endpoint }) => endpoint === chosenId('nodes', state));
  if (node === undefined) return '';
  const { clockOffsetMs } = node;
  const decision = state.value.cluster?.maintenance?.find((one) => one.node === node.endpoint);
  return [
    `${node.endpoint}: ${node.state}`,
    ...(node.reason === '' ? [] : [node.reason]),
    ...(node.state === 'online' ? [`up ${formatRoughDuration(node.uptimeMs)}`] : []),
    ...(clockOffsetMs === undefined
      ? []
      : [`clock ${clockOffsetMs < 0 ? '-' : '+'}${(Math.abs(clockOffsetMs) / 1000).toFixed(3)}s`]),
    ...(node.version === '' ? [] : [node.version]),
    ...(decision === undefined ? [] : [stopText(decision)]),
  ].join('; ');
}
