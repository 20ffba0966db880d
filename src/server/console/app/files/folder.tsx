/** The object browser for one prefix of a bucket. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { findBucket } from '../base/admin.js';
import { useCell } from '../base/cell.js';
import { isDenied } from '../base/http.js';
import { useAction, useLoad } from '../base/load.js';
import { addressOf, go, goWith, useRoute } from '../base/route.js';
import { t } from '../base/text.js';
import { Checkbox, SearchInput } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Empty, Problem, Waiting } from '../ui/notes.js';
import { Page } from '../ui/page.js';
import { download } from './archive.js';
import { DropZone, FolderActions } from './folder-actions.js';
import { useFolderPermissions, useSelectionPermissions } from './needs.js';
import { UnlistedFolder } from './unlisted-folder.js';
import { outermost, useListing, type Entry, type Listing } from './listing.js';
import { ObjectPanel } from './object-panel.js';
import { ObjectRows } from './object-rows.js';
import { Remove } from './remove.js';
import { stored } from './uploads.js';

export function Folder({ bucket }: { readonly bucket: string }): JSX.Element {
  const { query } = useRoute();
  const prefix = query.get('prefix') ?? '';
  const question = {
    bucket,
    prefix,
    wanted: query.get('find') ?? '',
    isDeep: query.get('deep') === 'yes',
    withDeleted: query.get('deleted') === 'yes',
  };
  const { value: bucketInfo, error, reload } = useLoad((signal) => findBucket(bucket, signal), bucket);
  const [round, setRound] = useState(0);
  const seen = round + useCell(stored);
  const listing = useListing(question, seen);
  const selection = useSelection(JSON.stringify(question), listing);
  const [doomed, setDoomed] = useState<readonly Entry[]>([]);
  const refresh = (): void => setRound((before) => before + 1);
  const isVersioned = bucketInfo?.details.versioning === true || bucketInfo?.details.versioningSuspended === true;
  const chosen = selection.chosen.size === 0 ? [] : selection.entries();
  const may = useFolderPermissions(bucket, prefix);
  const maySelection = useSelectionPermissions(bucket, chosen);
  const opened = query.get('object');
  const open = (entry: Entry): void => {
    if (entry.isFolder)
      go(addressOf(['files', bucket], { prefix: entry.key, deleted: query.get('deleted') ?? undefined }));
    else goWith({ object: entry.key, version: undefined }, { isSame: opened !== null });
  };
  const parts = prefix.split('/').slice(0, -1);
  const crumbs = [
    { name: t('Buckets'), to: addressOf([]) },
    ...(parts.length === 0 ? [] : [{ name: bucket, to: addressOf(['files', bucket]) }]),
    ...parts.slice(0, -1).map((name, index) => ({
      name,
      to: addressOf(['files', bucket], { prefix: `${parts.slice(0, index + 1).join('/')}/` }),
    })),
  ];
  return (
    <Page
      title={parts.at(-1) ?? bucket}
      crumbs={crumbs}
      isFilled
      actions={<FolderActions bucket={bucket} prefix={prefix} may={may} onCreated={refresh} />}
    >
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      <div class={`browser${opened === null ? '' : ' with-panel'}`}>
        <DropZone bucket={bucket} prefix={prefix} isOn={may.upload !== false}>
          {chosen.length === 0 ? (
            <Finder
              key={`${bucket}/${prefix}`}
              listing={listing}
              hasDeleted={isVersioned && may.showDeleted === true}
            />
          ) : (
            <Selected
              bucket={bucket}
              prefix={prefix}
              entries={chosen}
              may={maySelection}
              onRemove={setDoomed}
              onClear={selection.clear}
            />
          )}
          <Contents
            listing={listing}
            mayUpload={may.upload === true}
            prefix={prefix}
            identity={JSON.stringify(question)}
            selection={selection}
            onOpen={open}
            onRemove={(entries) => maySelection.remove !== false && setDoomed(entries)}
          />
        </DropZone>
        {opened !== null && (
          <ObjectPanel
            bucket={bucket}
            objectKey={opened}
            versionId={query.get('version') ?? undefined}
            round={seen}
            isVersioned={isVersioned}
            hasObjectLock={bucketInfo?.details.locking === true}
            onShow={(version) => goWith({ version }, { isSame: true })}
            onRemove={() =>
              setDoomed([
                {
                  key: opened,
                  name: opened.split('/').at(-1) ?? '',
                  isFolder: false,
                  isDeleted: false,
                  size: 0,
                  modifiedMs: 0,
                },
              ])
            }
            onChange={refresh}
            onClose={() => {
              goWith({ object: undefined, version: undefined });
              document.querySelector<HTMLElement>('.rows')?.focus();
            }}
          />
        )}
      </div>
      {doomed.length > 0 && (
        <Remove
          bucket={bucket}
          entries={outermost(doomed)}
          isVersioned={isVersioned}
          onClose={() => setDoomed([])}
          onChange={refresh}
          onDone={() => {
            setDoomed([]);
            selection.clear();
            if (doomed.some(({ key }) => key === opened))
              goWith({ object: undefined, version: undefined }, { isSame: true });
          }}
        />
      )}
    </Page>
  );
}

interface Selection {
  readonly chosen: ReadonlySet<string>;
  readonly choose: (index: number, how: { readonly isRange: boolean }) => void;
  readonly entries: () => readonly Entry[];
  readonly clear: () => void;
}

function useSelection(identity: string, listing: Listing): Selection {
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const anchor = useRef(0);
  useEffect(() => setChosen(new Set()), [identity]);
  return {
    chosen,
    choose: (index, { isRange }) => {
      const next = new Set(chosen);
      const [from, to] = isRange ? [Math.min(anchor.current, index), Math.max(anchor.current, index)] : [index, index];
      const keys = listing.entries.slice(from, to + 1).map(({ key }) => key);
      const isAdded = isRange || !keys.every((key) => next.has(key));
      for (const key of keys)
        if (isAdded) next.add(key);
        else next.delete(key);
      anchor.current = index;
      setChosen(next);
    },
    entries: () => listing.entries.filter(({ key }) => chosen.has(key)),
    clear: () => setChosen(new Set()),
  };
}

function Finder({ listing, hasDeleted }: { readonly listing: Listing; readonly hasDeleted: boolean }): JSX.Element {
  const { query } = useRoute();
  const [text, setText] = useState(query.get('find') ?? '');
  const find = (wanted: string, deep: boolean): void => {
    setText(wanted);
    goWith({ find: wanted, deep: deep && wanted !== '' ? 'yes' : undefined }, { isSame: true });
  };
  return (
    <form
      class="finder"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        find(text, true);
      }}
    >
      <SearchInput
        label={t('Search this folder')}
        placeholder={t('Filter by prefix; Enter searches subfolders')}
        value={text}
        onChange={(typed) => find(typed, false)}
      />
      {listing.query.isDeep && (
        <span class="hint" role="status">
          {listing.isComplete
            ? t('{count|match|matches} in this folder and its subfolders', { count: listing.entries.length })
            : t('{count} found, {looked|object|objects} searched…', {
                count: listing.entries.length,
                looked: listing.looked,
              })}
        </span>
      )}
      {hasDeleted && (
        <Checkbox
          label={t('Show deleted objects')}
          value={query.get('deleted') === 'yes'}
          onChange={(isOn) => goWith({ deleted: isOn ? 'yes' : undefined }, { isSame: true })}
        />
      )}
    </form>
  );
}

interface SelectedProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly may: { readonly download?: boolean; readonly remove?: boolean };
  readonly entries: readonly Entry[];
  readonly onRemove: (entries: readonly Entry[]) => void;
  readonly onClear: () => void;
}

function Selected({ bucket, prefix, entries, may, onRemove, onClear }: SelectedProps): JSX.Element {
  const { isBusy, error, run } = useAction();
  const readable = outermost(entries).filter(({ isFolder, isDeleted }) => isFolder || !isDeleted);
  return (
    <div class="finder selected" role="toolbar" aria-label={t('Selection')}>
      <b role="status">{t('{count} selected', { count: entries.length })}</b>
      {may.download === true && readable.length > 0 && (
        <button type="button" disabled={isBusy} onClick={() => run(() => download(bucket, prefix, readable))}>
          <Icon name="download" /> {t('Download')}
        </button>
      )}
      {may.remove === true && (
        <button type="button" onClick={() => onRemove(entries)}>
          <Icon name="trash" /> {t('Delete')}
        </button>
      )}
      <button type="button" class="quiet" onClick={onClear}>
        {t('Clear selection')}
      </button>
      {error !== undefined && <Problem error={error} />}
    </div>
  );
}

interface ContentsProps {
  readonly listing: Listing;
  readonly mayUpload: boolean;
  readonly prefix: string;
  readonly identity: string;
  readonly selection: Selection;
  readonly onOpen: (entry: Entry) => void;
  readonly onRemove: (entries: readonly Entry[]) => void;
}

function Contents({ listing, mayUpload, prefix, identity, selection, onOpen, onRemove }: ContentsProps): JSX.Element {
  const { entries, isComplete, error, order } = listing;
  if (isDenied(error) && entries.length === 0)
    return <UnlistedFolder bucket={listing.query.bucket} prefix={prefix} mayUpload={mayUpload} />;
  if (error !== undefined && entries.length === 0) return <Problem error={error} onRetry={() => void listing.more()} />;
  if (entries.length === 0 && !isComplete) return <Waiting />;
  if (entries.length === 0) {
    const isSearch = !identity.includes('"wanted":""');
    if (isSearch) return <Empty title={t('No matching objects.')} />;
    return (
      <Empty title={prefix === '' ? t('The bucket is empty.') : t('The folder is empty.')}>
        {mayUpload && <p>{t('Drag files or folders here to upload them.')}</p>}
      </Empty>
    );
  }
  return (
    <>
      {error !== undefined && <Problem error={error} onRetry={() => void listing.more()} />}
      <ObjectRows
        listing={listing}
        identity={identity}
        order={order}
        onOrder={(by) => listing.sort({ by, isReversed: order?.by === by ? !order.isReversed : by !== 'name' })}
        chosen={selection.chosen}
        onChoose={selection.choose}
        onOpen={onOpen}
        onDelete={(entry) => onRemove(selection.chosen.size === 0 ? [entry] : selection.entries())}
      />
    </>
  );
}
