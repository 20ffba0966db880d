/** The object browser for one prefix of a bucket. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { listBuckets, type Bucket } from '../base/admin.js';
import { useCell } from '../base/cell.js';
import { useAction, useLoad } from '../base/load.js';
import { addressOf, go, goWith, Link, useRoute } from '../base/route.js';
import { t } from '../base/text.js';
import { Checkbox, SearchInput } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Empty, Problem, showToast, Waiting } from '../ui/notes.js';
import { Page } from '../ui/page.js';
import { download } from './archive.js';
import { filesChosen, filesIn, type NewFile } from './dropped.js';
import { useListing, type Entry, type Listing, type Order } from './listing.js';
import { NewFolder } from './new-folder.js';
import { ObjectPanel } from './object-panel.js';
import { ObjectRows } from './object-rows.js';
import { Remove } from './remove.js';
import { stored, upload } from './uploads.js';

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
  const {
    value: bucketInfo,
    error,
    reload,
  } = useLoad(async (signal) => (await listBuckets(signal)).find(({ name }) => name === bucket), bucket);
  const [round, setRound] = useState(0);
  const seen = round + useCell(stored);
  const listing = useListing(question, seen);
  const selection = useSelection(JSON.stringify([question, round]), listing);
  const [doomed, setDoomed] = useState<readonly Entry[]>([]);
  const refresh = (): void => setRound((before) => before + 1);
  const isVersioned = bucketInfo?.details.versioning === true || bucketInfo?.details.versioningSuspended === true;
  const mayWrite = bucketInfo?.access.write !== false;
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
      actions={<FolderActions bucket={bucket} prefix={prefix} mayWrite={mayWrite} onCreated={refresh} />}
    >
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      <div class={`browser${opened === null ? '' : ' with-panel'}`}>
        <DropZone bucket={bucket} prefix={prefix} isOn={mayWrite}>
          {selection.chosen.size === 0 ? (
            <Finder key={`${bucket}/${prefix}`} listing={listing} isVersioned={isVersioned} />
          ) : (
            <Selected
              bucket={bucket}
              prefix={prefix}
              entries={selection.entries()}
              mayWrite={mayWrite}
              onRemove={setDoomed}
              onClear={selection.clear}
            />
          )}
          <Contents
            listing={listing}
            bucketInfo={bucketInfo}
            prefix={prefix}
            identity={JSON.stringify(question)}
            selection={selection}
            onOpen={open}
            onRemove={setDoomed}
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
            mayWrite={mayWrite}
            onShow={(version) => goWith({ version }, { isSame: true })}
            onRemove={(known) =>
              setDoomed([
                { key: opened, name: opened.split('/').at(-1) ?? '', isFolder: false, isDeleted: false, ...known },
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
          entries={doomed}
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

interface ActionProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly mayWrite: boolean;
}

function FolderActions({
  bucket,
  prefix,
  mayWrite,
  onCreated,
}: ActionProps & { readonly onCreated: () => void }): JSX.Element {
  const [isNaming, setNaming] = useState(false);
  const take = (input: HTMLInputElement): void => {
    upload(bucket, filesChosen(input, prefix));
    input.value = '';
  };
  return (
    <>
      {mayWrite && (
        <>
          <Chooser label={t('Upload files')} isMain onChange={take} />
          <Chooser label={t('Upload folder')} isFolder onChange={take} />
          <button type="button" aria-label={t('Create folder')} onClick={() => setNaming(true)}>
            <Icon name="folder" /> <span class="wide-only">{t('Create folder')}</span>
          </button>
        </>
      )}
      <Link
        to={addressOf(['settings', bucket])}
        class="button"
        aria-label={t('Bucket settings')}
        title={t('Bucket settings')}
      >
        <Icon name="gear" />
      </Link>
      {isNaming && <NewFolder bucket={bucket} prefix={prefix} onClose={() => setNaming(false)} onCreated={onCreated} />}
    </>
  );
}

interface ChooserProps {
  readonly label: string;
  readonly isMain?: boolean;
  readonly isFolder?: boolean;
  readonly onChange: (input: HTMLInputElement) => void;
}

function Chooser({ label, isMain, isFolder, onChange }: ChooserProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button
        type="button"
        class={isMain === true ? 'primary' : ''}
        aria-label={label}
        onClick={() => input.current?.click()}
      >
        <Icon name="upload" /> <span class={isMain === true ? '' : 'wide-only'}>{label}</span>
      </button>
      <input
        ref={input}
        type="file"
        hidden
        multiple
        aria-label={label}
        {...(isFolder === true && { webkitdirectory: true })}
        onChange={(event) => onChange(event.currentTarget)}
      />
    </>
  );
}

interface DropZoneProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly isOn: boolean;
  readonly children: JSX.Element | JSX.Element[];
}

function DropZone({ bucket, prefix, isOn, children }: DropZoneProps): JSX.Element {
  const [isOver, setOver] = useState(false);
  const take = (files: readonly NewFile[]): void => upload(bucket, files);
  const fail = (): void => showToast(t('Some of the files cannot be read. Nothing was uploaded.'));
  return (
    <div
      class={`drop${isOver ? ' over' : ''}`}
      onDragOver={(event) => {
        if (!isOn || event.dataTransfer?.types.includes('Files') !== true) return;
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={(event) => {
        if (!(event.relatedTarget instanceof Node) || !event.currentTarget.contains(event.relatedTarget))
          setOver(false);
      }}
      onDrop={(event) => {
        event.preventDefault();
        setOver(false);
        if (isOn && event.dataTransfer !== null) void filesIn(event.dataTransfer, prefix).then(take, fail);
      }}
    >
      {children}
      {isOver && <p class="drop-note">{t('Drop to upload to {name}', { name: prefix === '' ? bucket : prefix })}</p>}
    </div>
  );
}

function Finder({ listing, isVersioned }: { readonly listing: Listing; readonly isVersioned: boolean }): JSX.Element {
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
      {isVersioned && (
        <Checkbox
          label={t('Show deleted objects')}
          value={query.get('deleted') === 'yes'}
          onChange={(isOn) => goWith({ deleted: isOn ? 'yes' : undefined }, { isSame: true })}
        />
      )}
    </form>
  );
}

interface SelectedProps extends ActionProps {
  readonly entries: readonly Entry[];
  readonly onRemove: (entries: readonly Entry[]) => void;
  readonly onClear: () => void;
}

function Selected({ bucket, prefix, entries, mayWrite, onRemove, onClear }: SelectedProps): JSX.Element {
  const { isBusy, error, run } = useAction();
  return (
    <div class="finder selected" role="toolbar" aria-label={t('Selection')}>
      <b role="status">{t('{count} selected', { count: entries.length })}</b>
      <button type="button" disabled={isBusy} onClick={() => run(() => download(bucket, prefix, entries))}>
        <Icon name="download" /> {t('Download')}
      </button>
      {mayWrite && (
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
  readonly bucketInfo: Bucket | undefined;
  readonly prefix: string;
  readonly identity: string;
  readonly selection: Selection;
  readonly onOpen: (entry: Entry) => void;
  readonly onRemove: (entries: readonly Entry[]) => void;
}

function Contents({ listing, bucketInfo, prefix, identity, selection, onOpen, onRemove }: ContentsProps): JSX.Element {
  const [order, setOrder] = useState<{ readonly by: Order; readonly isReversed: boolean }>();
  useEffect(() => setOrder(undefined), [identity]);
  const { entries, isComplete, error } = listing;
  if (error !== undefined && entries.length === 0) return <Problem error={error} onRetry={() => void listing.more()} />;
  if (entries.length === 0 && !isComplete) return <Waiting />;
  if (entries.length === 0) {
    const isSearch = !identity.includes('"wanted":""');
    if (isSearch) return <Empty title={t('No matching objects.')} />;
    return (
      <Empty title={prefix === '' ? t('The bucket is empty.') : t('The folder is empty.')}>
        {bucketInfo?.access.write !== false && <p>{t('Drag files or folders here to upload them.')}</p>}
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
        onOrder={(by) => {
          const next = { by, isReversed: order?.by === by ? !order.isReversed : by !== 'name' };
          setOrder(next);
          listing.sort(next.by, next.isReversed);
        }}
        chosen={selection.chosen}
        onChoose={selection.choose}
        onOpen={onOpen}
        onDelete={(entry) => onRemove(selection.chosen.size === 0 ? [entry] : selection.entries())}
      />
    </>
  );
}
