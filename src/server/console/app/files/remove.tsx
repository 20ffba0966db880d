/** The dialog that deletes objects and folders. It says how many are affected and whether they can be restored. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { size } from '../base/format.js';
import { useAction, useLoad } from '../base/load.js';
import { usePermissions } from '../base/permissions.js';
import { keysBelow, REMOVALS_MAX, removeObjects, versionsIn, type Removal } from '../base/s3.js';
import { t } from '../base/text.js';
import { deletionConsequence, readVersioning } from '../base/versioning.js';
import { Checkbox } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { Pending, showToast } from '../ui/notes.js';
import type { Entry } from './listing.js';
import { needsOf } from './needs.js';

interface RemoveProps {
  readonly bucket: string;
  readonly entries: readonly Entry[];
  readonly isVersioned: boolean;
  /**
   * Called after an attempt to delete, even one that failed or was canceled partway, because some objects may be gone.
   */
  readonly onChange: () => void;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

const NAMED_MAX = 8;

interface Contents {
  readonly count: number;
  readonly bytes: number;
  /** The checksum of each page that was counted. Unlike the keys, these fit in memory for a folder of any size. */
  readonly pages: readonly number[];
  readonly isCounted: boolean;
  readonly error?: Error;
}

export function Remove({ bucket, entries, isVersioned, onChange, onDone, onClose }: RemoveProps): JSX.Element {
  const [withVersions, setWithVersions] = useState(false);
  const may = usePermissions({ removeVersions: isVersioned ? needsOf('s3:DeleteObjectVersion', bucket, entries) : [] });
  const [attempt, setAttempt] = useState(0);
  const contents = useContents(bucket, entries, withVersions, attempt);
  const totals = { count: contents.count, size: size(contents.bytes) };
  const deleted = (count: number): string =>
    withVersions ? t('{count|version|versions} deleted', { count }) : t('{count|object|objects} deleted', { count });
  const readConsequence = async (signal?: AbortSignal): Promise<string> =>
    deletionConsequence(await readVersioning(bucket, signal), entries);
  const consequence = useLoad(readConsequence, bucket);
  const [removed, setRemoved] = useState(0);
  const { isBusy, error, run } = useAction();
  const remove = (): void =>
    run(async (closed) => {
      if ((await readConsequence()) !== consequence.value) {
        await consequence.reload();
        throw new Error(t('The versioning configuration has changed. Nothing was deleted. Review and confirm again.'));
      }
      let [count, page] = [0, 0];
      try {
        for await (const items of itemsOf(bucket, entries, withVersions)) {
          if (closed.aborted) break;
          // Stop if a page differs from the page that was counted for the user. If the user confirmed before the count
          // had finished, the pages that were not counted are deleted without this check.
          const counted = contents.pages[page++];
          if (counted === undefined ? contents.isCounted : counted !== checksumOf(items)) {
            throw new Error(
              t('The objects have changed since they were counted ({deleted}). Review and confirm again.', {
                deleted: deleted(count),
              }),
            );
          }
          const failures = await removeObjects(bucket, items);
          count += items.length - failures.length;
          setRemoved(count);
          const [first] = failures;
          if (first !== undefined) throw new Error(`${first.key}: ${first.message} (${deleted(count)})`);
        }
        showToast(deleted(count));
        if (!closed.aborted) onDone();
      } catch (reason) {
        setAttempt(attempt + 1);
        throw reason;
      } finally {
        onChange();
      }
    });
  const [only] = entries;
  return (
    <Dialog
      title={
        entries.length === 1 && only !== undefined
          ? t('Delete {name}?', { name: only.name })
          : t('Delete the selected items?')
      }
      action={t('Delete')}
      isDangerous
      isBlocked={consequence.value === undefined}
      isBusy={isBusy}
      error={error ?? contents.error}
      onSubmit={remove}
      onClose={onClose}
    >
      {entries.length > 1 && (
        <ul class="named">
          {entries.slice(0, NAMED_MAX).map(({ key, name }) => (
            <li key={key}>{name}</li>
          ))}
          {entries.length > NAMED_MAX && <li>{t('and {count} more', { count: entries.length - NAMED_MAX })}</li>}
        </ul>
      )}
      <p>
        {isBusy
          ? deleted(removed)
          : withVersions
            ? t('This deletes {count|version|versions} ({size}).', totals)
            : t('This deletes {count|object|objects} ({size}).', totals)}
        {!contents.isCounted && contents.error === undefined && ` ${t('Still counting…')}`}
      </p>
      {consequence.value === undefined && <Pending of={consequence} />}
      {consequence.value !== undefined && isVersioned && may.removeVersions === true && (
        <Checkbox label={t('Delete all versions')} value={withVersions} disabled={isBusy} onChange={setWithVersions} />
      )}
      {consequence.value !== undefined && !withVersions && <p>{consequence.value}</p>}
      {withVersions && (
        <>
          <p>{t('Deleting a version is permanent and cannot be undone.')}</p>
          <p>{t('Versions that Object Lock protects are kept, and the newest of them becomes the current version.')}</p>
        </>
      )}
    </Dialog>
  );
}

function useContents(bucket: string, entries: readonly Entry[], withVersions: boolean, attempt: number): Contents {
  const [contents, setContents] = useState<Contents>({ count: 0, bytes: 0, pages: [], isCounted: false });
  useEffect(() => {
    const closed = new AbortController();
    const measure = async (): Promise<void> => {
      let [count, bytes] = [0, 0];
      let pages: readonly number[] = [];
      setContents({ count, bytes, pages, isCounted: false });
      for await (const page of itemsOf(bucket, entries, withVersions, closed.signal)) {
        if (closed.signal.aborted) return;
        count += page.length;
        bytes += page.reduce((sum, item) => sum + item.size, 0);
        pages = [...pages, checksumOf(page)];
        setContents({ count, bytes, pages, isCounted: false });
      }
      setContents({ count, bytes, pages, isCounted: true });
    };
    measure().catch((error: unknown) => {
      if (error instanceof Error && !closed.signal.aborted) setContents((before) => ({ ...before, error }));
    });
    return () => closed.abort();
  }, [withVersions, attempt]);
  return contents;
}

/** FNV-1a, because browsers offer no digest to a page without TLS. */
function checksumOf(items: readonly Removal[]): number {
  let sum = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(JSON.stringify(items, ['key', 'id', 'size', 'modifiedMs'])))
    sum = Math.imul(sum ^ byte, 0x01000193);
  return sum;
}

/** What is to be deleted, in pages that fit one request. */
async function* itemsOf(
  bucket: string,
  entries: readonly Entry[],
  withVersions: boolean,
  signal?: AbortSignal,
): AsyncGenerator<readonly (Removal & { readonly size: number })[]> {
  if (withVersions) {
    for (const entry of entries) yield* versionsIn(bucket, entry, signal);
    return;
  }
  const files = entries.flatMap(({ isFolder, key, size: bytes }) => (isFolder ? [] : [{ key, size: bytes }]));
  for (let at = 0; at < files.length; at += REMOVALS_MAX) yield files.slice(at, at + REMOVALS_MAX);
  for (const { isFolder, key } of entries) if (isFolder) yield* keysBelow(bucket, key, signal);
}
