import { shell } from '../../../shared/base/index.js';
import type { BucketSize } from '../../operations/index.js';
import { formatSize } from '../../views/index.js';
import { pageOf } from './page.js';

export const bucketPage = pageOf<BucketSize>({
  items: ({ buckets }) => buckets,
  idOf: ({ name }) => name,
  title: (name) => `Bucket ${name}`,
  whenMissing: 'The server no longer reports this bucket.',
  facts: ({ bytes, objects }) => [
    [
      'Size at the last scan',
      bytes === undefined ? 'not scanned yet; press o to count its objects' : formatSize(bytes),
    ],
    ['Objects', objects === undefined ? '' : String(objects)],
  ],
  figures: [
    { name: 'size', of: ({ bytes }) => bytes, show: formatSize, tone: 'accent' },
    { name: 'objects', of: ({ objects }) => objects, show: String, tone: 'good' },
  ],
  history: (bucket) => ({ bucket }),
  command: (name, alias) => shell`mts cluster events --bucket ${name} ${alias}`,
});
