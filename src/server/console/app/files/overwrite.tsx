/** The dialog that asks the user to confirm before uploads overwrite existing objects. */
import { size, time } from '../base/format.js';
import { ANY_ETAG, findObjects, type StoredObject } from '../base/s3.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { Names } from './names.js';
import { overwrite, type Upload } from './uploads.js';

/** The existing objects, whose keys are given as `bucket/key` because the uploads can go to several buckets. */
async function existingAt(uploads: readonly Upload[], signal: AbortSignal): Promise<readonly StoredObject[]> {
  const found: (readonly StoredObject[])[] = [];
  for (const name of new Set(uploads.map(({ bucket }) => bucket))) {
    const keys = uploads.flatMap(({ bucket, key }) => (bucket === name ? [key] : []));
    found.push((await findObjects(name, keys, signal)).map((object) => ({ ...object, key: `${name}/${object.key}` })));
  }
  return found.flat();
}

const describe = ({ key, size: bytes, modifiedMs, etag }: StoredObject): string =>
  etag === ANY_ETAG ? key : [key, size(bytes), time(modifiedMs)].join(' · ');

export const confirmOverwrite = (uploads: readonly Upload[]): void =>
  confirmAction({
    title: t('Overwrite {count|object|objects}?', { count: uploads.length }),
    action: t('Overwrite'),
    read: (signal) => existingAt(uploads, signal),
    subject: (existing) => <Names names={existing.map(describe)} />,
    consequences: (existing) => [
      t('Overwriting is permanent unless versioning is enabled for the object.'),
      existing.some(({ etag }) => etag === ANY_ETAG) &&
        t('You are not allowed to read these objects, so their sizes and changes to them cannot be checked.'),
    ],
    run: (consent, existing) => {
      const etags = new Map(existing.map(({ key, etag }) => [key, etag]));
      for (const { id, bucket, key } of uploads) overwrite(consent, id, etags.get(`${bucket}/${key}`));
      return Promise.resolve();
    },
  });
