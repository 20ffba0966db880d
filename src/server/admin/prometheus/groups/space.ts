/** What uses the drives' space, as of the last scan cycle. */
import type { SpaceReport } from '../../../../shared/space/index.js';
import { CLUSTER_LABEL, gauge, metricGroup, type Scrape } from '../group.js';

const reportOf = ({ context }: Scrape): SpaceReport => context.healing.space.report();
const V2 = { endpoints: ['cluster'], prefix: 'mts_space_' } as const;

const categories = metricGroup((scrape) => reportOf(scrape).counted?.categories ?? [])({
  v2: { ...V2, labels: { ...CLUSTER_LABEL, category: ({ category }) => category } },
  metrics: [
    gauge('used_bytes', 'Allocated bytes on the counted drives', ({ bytes }) => bytes),
    gauge('used_inodes', 'Inodes on the counted drives', ({ inodes }) => inodes),
  ],
});

const coverage = metricGroup((scrape) => [reportOf(scrape)])({
  v2: { ...V2, labels: CLUSTER_LABEL },
  metrics: [
    gauge(
      'age_seconds',
      'Time since the count of the disk space began',
      ({ counted }) => counted && counted.ageMs / 1000,
    ),
    gauge('uncounted_drives', 'Drives that the count of the disk space lacks', ({ uncounted }) => uncounted.length),
  ],
});

export const SPACE_METRICS = [categories, coverage];
