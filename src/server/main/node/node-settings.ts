/** Opens the settings document and propagates its changes to all nodes and their request workers. */
import type { Log } from '../../../shared/base/index.js';
import type { OpenNode } from '../open-node.js';
import type { OldConfig } from '../settings/index.js';
import { adoptOldConfig } from './adopt-old-config.js';
import type { CacheSync } from './cache-sync.js';
import { SETTINGS_PATH, SettingsDocument } from './settings-document.js';
import type { Documents } from '../../../engine/store/index.js';

interface Options extends Pick<OpenNode, 'served' | 'isReadOnly' | 'peers' | 'workers'> {
  readonly caches: CacheSync;
  readonly documents: Documents;
  /** The initial settings if there is no document yet. */
  readonly oldConfig: OldConfig | undefined;
  readonly log: Log;
}

export async function openNodeSettings(options: Options): Promise<SettingsDocument> {
  const { served, caches, documents, oldConfig, isReadOnly, peers, workers, log } = options;
  const refresh = async (): Promise<void> => {
    await Promise.all([served.refresh(), workers?.reloadDocuments([SETTINGS_PATH])]);
  };
  peers?.followSettings(refresh);
  caches.follow(SETTINGS_PATH, { reload: (paths) => served.reload(paths), reloadAll: refresh });
  const settings = new SettingsDocument(documents, async () => {
    await Promise.all([caches.record([SETTINGS_PATH]), refresh(), peers?.broadcast('settings.changed', undefined)]);
  });
  if (oldConfig !== undefined && !isReadOnly) await adoptOldConfig(oldConfig, settings, log);
  return settings;
}
