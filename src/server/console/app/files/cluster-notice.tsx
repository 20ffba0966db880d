/** The warning that the list of buckets shows while the cluster is not healthy. */
import type { JSX } from 'preact';
import { useLoad } from '../base/load.js';
import { addressOf, Link } from '../base/route.js';
import { t } from '../base/text.js';
import { Icon } from '../ui/icon.js';
import { Problem } from '../ui/notes.js';

const EVERY_MS = 30_000;

export function ClusterNotice(): JSX.Element | null {
  const { value, error, reload } = useLoad(
    async (signal) => {
      const { clusterNow, noticeOf } = await import('../cluster/state.js');
      const { state } = await clusterNow(signal);
      return () => noticeOf(state);
    },
    'cluster',
    EVERY_MS,
  );
  if (error !== undefined) {
    const problem = new Error(t('The cluster status is unknown: {reason}', { reason: error.message }));
    return <Problem error={problem} onRetry={() => void reload()} />;
  }
  // The text is built at each render, so that it changes when the user switches the language.
  const notice = value?.();
  if (notice === undefined) return null;
  return (
    <p class={`notice ${notice.tone}`} role="status">
      <Icon name="warning" />
      <span>
        <b>{notice.title}</b> {notice.text} <Link to={addressOf(['cluster'])}>{t('Details')}</Link>
      </span>
    </p>
  );
}
