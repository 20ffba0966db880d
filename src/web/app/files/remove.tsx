/** The dialog that deletes objects and folders. It says how many are affected and whether they can be restored. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { size } from '../base/format.js';
import { useAction, useLoad } from '../base/load.js';
import { keysBelow, removeObjects } from '../base/s3.js';
import { t } from '../base/text.js';
import { deletionConsequence, readVersioning } from '../base/versioning.js';
import { Dialog } from '../ui/dialog.js';
import { Pending, tellUser } from '../ui/notes.js';
import type { Entry } from './listing.js';

interface RemoveProps {
  readonly bucket: string;
  readonly entries: readonly Entry[];
  readonly onDone: () => void;
  readonly onClose: () => void;
}

const NAMED_MAX = 8;
const AT_ONCE = 1000;

interface Contents {
  readonly objects: number;
  readonly bytes: number;
  readonly isCounted: boolean;
  readonly error?: Error;
}

export function Remove({ bucket, entries, onDone, onClose }: RemoveProps): JSX.Element {
  const contents = useContents(bucket, entries);
  const readConsequence = async (signal?: AbortSignal): Promise<string> =>
    deletionConsequence(await readVersioning(bucket, signal), entries);
  const consequence = useLoad(readConsequence, bucket);
  const [removed, setRemoved] = useState(0);
  const { isBusy, error, run } = useAction();
  const remove = (): void =>
    run(async () => {
      if ((await readConsequence()) !== consequence.value) {
        await consequence.reload();
        throw new Error(t('The versioning configuration has changed. Nothing was deleted. Review and confirm again.'));
      }
      let count = 0;
      for await (const keys of allKeys(bucket, entries)) {
        const failures = await removeObjects(bucket, keys);
        count += keys.length - failures.length;
        setRemoved(count);
        const [first] = failures;
        if (first !== undefined) throw new Error(`${first.key}: ${first.message}`);
      }
      tellUser(t('{count|object|objects} deleted', { count }));
      onDone();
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
          ? t('{count|object|objects} deleted', { count: removed })
          : t('This deletes {count|object|objects} ({size}).', {
              count: contents.objects,
              size: size(contents.bytes),
            })}
        {!contents.isCounted && contents.error === undefined && ` ${t('Still counting…')}`}
      </p>
      {consequence.value === undefined ? <Pending of={consequence} /> : <p>{consequence.value}</p>}
    </Dialog>
  );
}

function useContents(bucket: string, entries: readonly Entry[]): Contents {
  const files = entries.filter(({ isFolder }) => !isFolder);
  const [contents, setContents] = useState<Contents>({
    objects: files.length,
    bytes: files.reduce((sum, { size: bytes }) => sum + bytes, 0),
    isCounted: files.length === entries.length,
  });
  useEffect(() => {
    const closed = new AbortController();
    const look = async (): Promise<void> => {
      let { objects, bytes } = contents;
      for (const { key } of entries.filter(({ isFolder }) => isFolder)) {
        for await (const page of keysBelow(bucket, key, closed.signal)) {
          objects += page.length;
          bytes += page.reduce((sum, object) => sum + object.size, 0);
          setContents({ objects, bytes, isCounted: false });
        }
      }
      setContents({ objects, bytes, isCounted: true });
    };
    look().catch((error: unknown) => {
      if (error instanceof Error && !closed.signal.aborted) setContents((before) => ({ ...before, error }));
    });
    return () => closed.abort();
  }, []);
  return contents;
}

async function* allKeys(bucket: string, entries: readonly Entry[]): AsyncGenerator<readonly string[]> {
  const files = entries.flatMap(({ isFolder, key }) => (isFolder ? [] : [key]));
  for (let at = 0; at < files.length; at += AT_ONCE) yield files.slice(at, at + AT_ONCE);
  for (const { isFolder, key } of entries)
    if (isFolder)
      for await (const page of keysBelow(bucket, key)) if (page.length > 0) yield page.map((object) => object.key);
}
