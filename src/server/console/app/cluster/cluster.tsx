/** The Cluster page, with tabs for the overview, healing, disk space, jobs, traffic and configuration. */
import type { JSX } from 'preact';
import { useLoad } from '../base/load.js';
import { useRoute } from '../base/route.js';
import { isStatusOnly, may } from '../base/session.js';
import { t } from '../base/text.js';
import { TabbedPage } from '../ui/page.js';
import { Configuration } from './configuration.js';
import { Healing } from './healing.js';
import { Jobs } from './jobs.js';
import { ClusterMap } from './map.js';
import { DiskSpace } from './space.js';
import { clusterNow } from './state.js';
import { TrafficView } from './traffic.js';
import '../style/cluster.css';

const EVERY_MS = 4000;

export function Cluster(): JSX.Element {
  const [, part] = useRoute().path;
  const isShown = part === undefined || part === 'healing';
  // Only the Overview and Healing tabs show the cluster status and refresh it. `isShown` is also the key of the load,
  // so a user who returns from another tab gets a newly loaded status instead of an outdated one.
  const now = useLoad(clusterNow, String(isShown), isShown ? EVERY_MS : undefined);
  return (
    <TabbedPage
      title={t('Cluster')}
      root="cluster"
      tabs={[
        { name: t('Overview'), view: () => <ClusterMap now={now} /> },
        { name: t('Healing'), part: 'healing', isAllowed: may('admin:Heal'), view: () => <Healing now={now} /> },
        { name: t('Disk space'), part: 'space', isAllowed: may('admin:DataUsageInfo'), view: () => <DiskSpace /> },
        { name: t('Jobs'), part: 'jobs', view: () => <Jobs /> },
        { name: t('Traffic'), part: 'traffic', view: () => <TrafficView /> },
        {
          name: t('Configuration'),
          part: 'configuration',
          isAllowed: may('admin:ConfigUpdate'),
          view: () => <Configuration />,
        },
      ].slice(0, isStatusOnly() ? 1 : undefined)}
    />
  );
}
