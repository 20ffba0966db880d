/** Maps URLs to views. Administration views are loaded on demand. */
import type { ComponentType, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { useRoute } from './base/route.js';
import { t } from './base/text.js';
import { BucketSettings } from './bucket/settings.js';
import { Buckets } from './files/buckets.js';
import { Folder } from './files/folder.js';
import { Empty, Problem, Waiting } from './ui/notes.js';
import { Page } from './ui/page.js';

type Load = () => Promise<ComponentType>;

const LATER: Readonly<Record<string, Load>> = {
  cluster: async () => (await import('./cluster/cluster.js')).Cluster,
  access: async () => (await import('./access/access.js')).Access,
  live: async () => (await import('./live/live.js')).Live,
};

export function View(): JSX.Element {
  const { path } = useRoute();
  const [name = '', subject] = path;
  if (name === '') return <Buckets />;
  if (name === 'files' && subject !== undefined) return <Folder key={subject} bucket={subject} />;
  if (name === 'settings' && subject !== undefined) return <BucketSettings key={subject} bucket={subject} />;
  const load = LATER[name];
  if (load !== undefined) return <Later key={name} load={load} />;
  return (
    <Page title={t('Page not found')}>
      <Empty title={t('Select a page from the menu.')} />
    </Page>
  );
}

function Later({ load }: { readonly load: Load }): JSX.Element {
  const [loaded, setLoaded] = useState<{ readonly view?: ComponentType; readonly error?: Error }>({});
  useEffect(() => {
    load().then(
      (view) => setLoaded({ view }),
      () => setLoaded({ error: new Error(t('This page failed to load. Reload to try again.')) }),
    );
  }, []);
  const { view: Shown, error } = loaded;
  if (Shown !== undefined) return <Shown />;
  return <main id="main">{error === undefined ? <Waiting /> : <Problem error={error} />}</main>;
}
