import { plural } from '../../../shared/base/index.js';
import { formatRoughDuration, formatSize } from '../../views/index.js';
import { bar } from '../bars.js';
import type { PanelBox } from '../layout.js';
import { fit, line, span } from '../line.js';
import { bucketItems, chosenId } from '../lists.js';
import type { State } from '../state.js';
import { countText, emptyList, listTitle, type PanelContent } from './panel.js';
import { MARK_COLUMNS, rowsAround } from './rows.js';

const SIZE_COLUMNS = 9;
const COUNT_COLUMNS = 10;
const BAR_COLUMNS = 8;
/** Narrower panels omit the bars to leave space for the names. */
const BARS_FROM_COLUMNS = 38;

export function bucketsPanel(state: State, { width, height }: PanelBox): PanelContent {
  const items = bucketItems(state);
  const largest = items[0]?.bytes ?? 0;
  const hasBars = width >= BARS_FROM_COLUMNS;
  const nameColumns = width - MARK_COLUMNS - SIZE_COLUMNS - COUNT_COLUMNS - (hasBars ? BAR_COLUMNS + 2 : 0);
  const { buckets, countedMs } = state.value;
  const counted = buckets.length > 0 && buckets.every(({ bytes }) => bytes === undefined) ? undefined : countedMs;
  return {
    title: `${listTitle('Buckets', items.length, state.filters.buckets)}${counted === undefined ? ', not scanned yet' : `, scanned ${formatRoughDuration(state.value.atMs - counted)} ago`}`,
    lines:
      items.length === 0
        ? emptyList(state.filters.buckets, counted === undefined ? 'No buckets reported yet.' : 'No buckets.')
        : rowsAround({
            items,
            width,
            height: height - 1,
            isActive: state.panel === 'buckets',
            chosen: items.findIndex(({ name }) => name === chosenId('buckets', state)),
            row: ({ name, bytes, objects }) => [
              ...fit(line(name), nameColumns),
              span((bytes === undefined ? '?' : formatSize(bytes)).padStart(SIZE_COLUMNS)),
              span(countText(objects).padStart(COUNT_COLUMNS), 'dim'),
              ...(hasBars && bytes !== undefined
                ? [span(`  ${bar(largest === 0 ? 0 : bytes / largest, BAR_COLUMNS)}`, 'accent')]
                : []),
            ],
          }),
  };
}

export function bucketDetail(state: State): string {
  const bucket = bucketItems(state).find(({ name }) => name === chosenId('buckets', state));
  if (bucket === undefined) return '';
  return bucket.bytes === undefined || bucket.objects === undefined
    ? `${bucket.name}: not scanned yet; press o to count its objects`
    : `${bucket.name}: ${formatSize(bucket.bytes)} in ${plural(bucket.objects, 'object')}`;
}
