/** Logs, once after startup, the features that MinIO's drives have configured and mts does not support. */
import { errorMessage, mapInOrder, type Log } from '../../../shared/base/index.js';
import { notificationRules } from '../../../shared/bucket/index.js';
import type { PolicyListener } from '../../../shared/policy/index.js';
import type { Sites } from '../../sites/index.js';
import type { Store, Documents } from '../../../engine/store/index.js';
import { SETTINGS_PATH } from '../node/settings-document.js';
import { unsupportedSettings } from './stored-settings.js';

/** The most buckets that a warning names, unless `isWhole` is set. */
const NAMED_MAX = 5;
/** The number of buckets whose settings are read concurrently. */
const READ_AT_ONCE = 16;

const UNHEARD = 'bucket notifications for targets that are not configured: the events are not delivered';

type InspectedStore = Pick<Store, 'listBuckets' | 'bucketSettings' | 'configuredTiers'>;

interface UnservedOptions {
  readonly isWhole: boolean;
  readonly targets: { readonly names: readonly string[] };
  readonly onPolicy?: PolicyListener | undefined;
  readonly sites: Pick<Sites, 'warnings'>;
}

/** One line for each unsupported feature. With `isWhole` it names every bucket, else a few. Never rejects. */
export async function logUnsupportedRules(
  store: InspectedStore,
  documents: Documents,
  log: Log,
  { isWhole, targets, onPolicy, sites }: UnservedOptions,
): Promise<void> {
  try {
    for (const warning of await sites.warnings()) log.warn(warning);
    const buckets = await bucketsWithUnknownTargets(store, targets.names, onPolicy);
    if (buckets.length > 0) {
      const named = isWhole ? buckets : buckets.slice(0, NAMED_MAX);
      const more = buckets.length - named.length;
      log.warn(
        `not supported: ${UNHEARD}. Buckets: ` +
          `${named.join(', ')}${more > 0 ? ` and ${more} more (--json lists all)` : ''}`,
      );
    }
    for (const [tier, reason] of await store.configuredTiers().catch(() => []))
      if (reason !== undefined)
        log.warn(`not supported: objects cannot move to or be read from tier ${tier}: ${reason}`);
    for (const sentence of await settingsOf(documents))
      log.warn(`configured on the drives but not supported: ${sentence}`);
  } catch (error) {
    log.warn('checking the drives for unsupported features failed', {
      reason: errorMessage(error),
    });
  }
}

async function settingsOf(documents: Documents): Promise<readonly string[]> {
  const document = await documents.read(SETTINGS_PATH);
  if (document !== undefined) return unsupportedSettings(document);
  return (await documents.find(SETTINGS_PATH)) !== undefined
    ? [
        'settings that are encrypted with another key and could not be checked: start with the credentials that ' +
          'MinIO used',
      ]
    : [];
}

async function bucketsWithUnknownTargets(
  store: InspectedStore,
  targets: readonly string[],
  onPolicy: PolicyListener | undefined,
): Promise<string[]> {
  const found: string[] = [];
  const buckets = mapInOrder(await store.listBuckets(), READ_AT_ONCE, async ({ name }) => ({
    name,
    settings: await store.bucketSettings(name).catch(() => undefined),
  }));
  for await (const { name, settings } of buckets) {
    onPolicy?.(`the policy of bucket "${name}"`, settings?.documents.get('PolicyConfigJSON'), 'bucket');
    const rules = notificationRules(settings ?? { documents: new Map() });
    if (rules.some(({ target }) => !targets.includes(target))) found.push(name);
  }
  return found;
}
