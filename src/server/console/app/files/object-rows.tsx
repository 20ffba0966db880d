/** The entries of a folder as rows. */
import type { JSX } from 'preact';
import { size, time } from '../base/format.js';
import { t } from '../base/text.js';
import { Icon } from '../ui/icon.js';
import { Rows } from '../ui/rows.js';
import type { Entry, Listing, Order } from './listing.js';

interface ObjectRowsProps {
  readonly listing: Listing;
  readonly identity: string;
  readonly order: { readonly by: Order; readonly isReversed: boolean } | undefined;
  readonly onOrder: (by: Order) => void;
  readonly chosen: ReadonlySet<string>;
  readonly onChoose: (index: number, how: { readonly isRange: boolean }) => void;
  readonly onOpen: (entry: Entry) => void;
  readonly onDelete: (entry: Entry) => void;
}

const ROW_HEIGHT = 38;

export function ObjectRows(props: ObjectRowsProps): JSX.Element {
  const { listing, identity, order, onOrder, chosen, onChoose, onOpen, onDelete } = props;
  const { entries, isComplete } = listing;
  const titles: readonly (readonly [by: Order, words: string])[] = [
    ['name', t('Name')],
    ['size', t('Size')],
    ['time', t('Last modified')],
  ];
  const header = (
    <>
      <span role="columnheader" class="cell pick">
        <span class="hidden">{t('Selected')}</span>
      </span>
      {titles.map(([by, words]) => (
        <span
          key={by}
          role="columnheader"
          class={`cell ${by}`}
          aria-sort={order?.by !== by ? undefined : order.isReversed ? 'descending' : 'ascending'}
        >
          {/* An incomplete listing cannot be sorted. */}
          <button type="button" class="quiet" tabIndex={-1} disabled={!isComplete} onClick={() => onOrder(by)}>
            {words}
            {order?.by === by && (order.isReversed ? ' ↓' : ' ↑')}
          </button>
        </span>
      ))}
    </>
  );
  return (
    <Rows
      label={t('Objects and folders')}
      count={entries.length}
      rowHeight={ROW_HEIGHT}
      header={header}
      identity={identity}
      isChosen={(index) => chosen.has(entries[index]?.key ?? '')}
      onChoose={onChoose}
      onOpen={(index) => {
        const entry = entries[index];
        if (entry !== undefined) onOpen(entry);
      }}
      onKey={() => {
        const [first] = entries.filter(({ key }) => chosen.has(key));
        if (first !== undefined) onDelete(first);
      }}
      onEnd={() => void listing.more()}
      isOpenEnded={!isComplete}
    >
      {(index) => {
        const entry = entries[index];
        return entry === undefined ? null : (
          <ObjectRow
            entry={entry}
            isChosen={chosen.has(entry.key)}
            onPick={(isRange) => onChoose(index, { isRange })}
          />
        );
      }}
    </Rows>
  );
}

interface ObjectRowProps {
  readonly entry: Entry;
  readonly isChosen: boolean;
  readonly onPick: (isRange: boolean) => void;
}

function ObjectRow({ entry, isChosen, onPick }: ObjectRowProps): JSX.Element {
  const { name, isFolder, isDeleted, size: bytes, modifiedMs } = entry;
  const slash = isFolder ? -1 : name.lastIndexOf('/');
  return (
    <>
      <span
        role="gridcell"
        class="cell pick"
        onClick={(event) => {
          event.stopPropagation();
          onPick(event.shiftKey);
        }}
      >
        <input type="checkbox" tabIndex={-1} checked={isChosen} aria-label={t('Select {name}', { name })} />
      </span>
      <span role="gridcell" class={`cell name${isDeleted ? ' deleted' : ''}`}>
        <Icon name={isFolder ? 'folder' : 'file'} />
        <span class="text" title={name}>
          {slash > 0 && <span class="hint">{name.slice(0, slash + 1)}</span>}
          <span>{isFolder ? name.slice(0, -1) : name.slice(slash + 1)}</span>
        </span>
        {isDeleted && <span class="badge">{t('Deleted')}</span>}
      </span>
      <span role="gridcell" class="cell size">
        {isFolder || isDeleted ? '' : size(bytes)}
      </span>
      <span role="gridcell" class="cell time">
        {isFolder ? '' : time(modifiedMs)}
      </span>
    </>
  );
}
