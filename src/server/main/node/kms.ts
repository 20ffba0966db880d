/** The node's KMS. A remote KMS is checked before its keys are needed, and changes in availability are logged. */
import { isStorageError, pause, type Log } from '../../../shared/base/index.js';
import { openKms, type Kms, type KmsSettings } from '../../../engine/content/index.js';
import type { Closing } from '../closing.js';

/**
 * The interval between checks. It is below the 30 s after which KES evicts an unused key, so the default key stays in
 * KES's cache, and can be used even while KES's own key store is unreachable.
 */
const AGAIN_MS = 10_000;

interface Options {
  /** Creates the default key if the KMS lacks it. */
  readonly mayCreate: boolean;
  readonly log: Log;
  /** The KMS is closed with these services. */
  readonly services: Closing;
}

/** Throws a UsageError if the settings are invalid. An unreachable KMS does not prevent startup. */
export async function openNodeKms(settings: KmsSettings, options: Options): Promise<Kms | undefined> {
  const kms = await openKms(settings);
  const closing = new AbortController();
  const watched = kms === undefined || settings.kes === undefined ? undefined : watch(kms, options, closing.signal);
  options.services.defer(async () => {
    closing.abort();
    await kms?.close();
    await watched;
  });
  return kms;
}

async function watch(kms: Kms, options: Options, signal: AbortSignal): Promise<void> {
  const { log } = options;
  let said: string | undefined;
  while (!signal.aborted) {
    const fault = await faultOf(kms, options);
    if (signal.aborted) return;
    if (fault !== undefined && fault !== said) log.error(`encrypted objects cannot be read or written: ${fault}`);
    if (fault === undefined && said !== undefined)
      log.info('the KMS is available again: encrypted objects can be read and written');
    said = fault;
    await pause(AGAIN_MS, signal);
  }
}

async function faultOf(kms: Kms, { mayCreate, log }: Options): Promise<string | undefined> {
  const { sealing, opening } = await kms.check(kms.defaultKey);
  if (!isStorageError(sealing, 'kms-key-unknown') || !mayCreate) return (sealing ?? opening)?.message;
  try {
    await kms.createKey(kms.defaultKey);
    log.info(`created the missing key "${kms.defaultKey}" in the KMS`);
    return undefined;
  } catch (error) {
    // Another node has created the key first.
    if (isStorageError(error, 'kms-key-exists')) return undefined;
    if (isStorageError(error)) return error.message;
    throw error;
  }
}
