/** Downloads the selected entries: a single object directly, and folders or several objects as a zip file. */
import { API } from '../base/http.js';
import { addressOfObject, keysBelow } from '../base/s3.js';
import { requireSession } from '../base/session.js';
import { t } from '../base/text.js';
import { attachment } from './attachment.js';
import type { Entry } from './listing.js';

/** The most objects in one zip file. The server enforces the same limit. */
const FILES_MAX = 10_000;

/** Throws if the selection contains no objects, or more than fit in one zip file. */
export async function download(bucket: string, prefix: string, entries: readonly Entry[]): Promise<void> {
  await requireSession();
  const [only] = entries;
  if (entries.length === 1 && only !== undefined && !only.isFolder) {
    const link = document.createElement('a');
    link.href = addressOfObject(bucket, only.key, attachment(only.key));
    link.download = only.name;
    link.click();
    return;
  }
  const keys: string[] = [];
  for (const { isFolder, key } of entries) {
    if (!isFolder) keys.push(key);
    else
      for await (const page of keysBelow(bucket, key)) {
        keys.push(...page.flatMap((object) => (object.key.endsWith('/') ? [] : [object.key])));
        if (keys.length > FILES_MAX) break;
      }
  }
  if (keys.length > FILES_MAX)
    throw new Error(
      t('A zip download is limited to {count|object|objects}. Use `mts cp -r` instead.', { count: FILES_MAX }),
    );
  if (keys.length === 0) throw new Error(t('The selection contains no objects.'));
  const folder = entries.length === 1 && only !== undefined ? only.key : prefix;
  // With a form, the browser streams the response to disk, whatever its size.
  const form = document.createElement('form');
  form.method = 'post';
  form.action = `${API}archive`;
  for (const [name, value] of [
    ['bucket', bucket],
    ['prefix', prefix],
    ['name', folder.split('/').at(-2) || bucket],
    ...keys.map((key) => ['key', key]),
  ] as [string, string][]) {
    const input = document.createElement('input');
    input.type = 'hidden';
    input.name = name;
    input.value = value;
    form.append(input);
  }
  document.body.append(form);
  form.submit();
  form.remove();
}
