/** Two panels that list requests in the same row format: recent errors and slow requests, and the live trace. */
import { formatCallTime } from '../../views/index.js';
import type { SeenRequest } from '../../operations/index.js';
import type { PanelBox } from '../layout.js';
import { line, lineWidth, span, wrapText, type Line, type Tone } from '../line.js';
import { chosenId, requestItems, traceItems, type RequestItem } from '../lists.js';
import type { State } from '../state.js';
import { emptyList, listTitle, type PanelContent } from './panel.js';
import { MARK_COLUMNS, marked, rowsAround } from './rows.js';

const PATH_INDENT = '  ';

export function requestsPanel(state: State, { width, height }: PanelBox): PanelContent {
  const items = requestItems(state);
  return {
    title: listTitle('Errors and slow requests', items.length, state.filters.requests),
    lines:
      items.length === 0
        ? emptyList(
            state.filters.requests,
            state.value.traceFailure ? `Unknown: ${state.value.traceFailure}` : 'None since the dashboard was opened.',
          )
        : rows(items, { width, height: height - 1 }, chosenId('requests', state), state.panel === 'requests'),
  };
}

export function tracePanel(state: State, { width, height }: Pick<PanelBox, 'width' | 'height'>): PanelContent {
  const items = traceItems(state);
  const failure = state.traceFailure === '' ? [] : [line(`The trace ended: ${state.traceFailure}. Retrying.`, 'bad')];
  return {
    title: listTitle('Live trace of S3 requests, newest first', items.length, state.filters.trace),
    lines: [
      ...failure,
      ...(items.length === 0
        ? emptyList(state.filters.trace, 'Waiting for requests.')
        : rows(items, { width, height: height - 1 - failure.length }, chosenId('trace', state), true)),
    ],
  };
}

function rows(
  items: readonly RequestItem[],
  { width, height }: Pick<PanelBox, 'width' | 'height'>,
  chosen: string | undefined,
  isActive: boolean,
): Line[] {
  // First try a layout in which a path that is too long for its row gets lines of its own. If the list is then too tall
  // for the panel, use one truncated row per request.
  const unfolded = items.slice(0, height + 1).flatMap((item) => {
    const row = requestRow(item);
    const isChosen = isActive && item.id === chosen;
    if (lineWidth(row) <= width - MARK_COLUMNS) return [marked(row, isChosen, width)];
    const path = wrapText(span(item.request.path).text, width - MARK_COLUMNS - PATH_INDENT.length);
    return [
      marked(row.slice(0, -1), isChosen, width),
      ...path.map((piece) => marked(line(PATH_INDENT + piece), false, width)),
    ];
  });
  if (unfolded.length <= height) return unfolded;
  return rowsAround({
    items,
    width,
    height,
    isActive,
    chosen: items.findIndex(({ id }) => id === chosen),
    row: requestRow,
  });
}

function requestRow({ request, isSlow }: RequestItem): Line {
  return [
    span(`${clock(request.atMs)} `, 'dim'),
    span(`${request.status === 0 ? '---' : request.status} `, statusTone(request)),
    span(`${formatCallTime(request.durationMs).padStart(6)} `, isSlow ? 'warn' : 'plain'),
    span(`${request.api.replace(/^s3\./, '')} `, 'strong'),
    span(request.path),
  ];
}

function statusTone({ status }: SeenRequest): Tone {
  if (status === 0 || status >= 500) return 'bad';
  return status >= 400 ? 'warn' : 'good';
}

/** The local time of day, such as `12:34:56`. */
export function clock(atMs: number): string {
  const date = new Date(atMs);
  return [date.getHours(), date.getMinutes(), date.getSeconds()]
    .map((value) => String(value).padStart(2, '0'))
    .join(':');
}

export function requestDetail(state: State, list: 'requests' | 'trace'): string {
  const items = list === 'trace' ? traceItems(state) : requestItems(state);
  const { request } = items.find(({ id }) => id === chosenId(list, state)) ?? {};
  if (request === undefined) return '';
  return [
    `${request.api} ${request.path}`,
    `${request.status}${request.error === '' ? '' : ` ${request.error}`}`,
    formatCallTime(request.durationMs),
    `on ${request.node}`,
    `from ${request.client}`,
  ].join('; ');
}
