/** Interprets the `compression` settings. */
import { UsageError } from '../../../shared/base/index.js';
import { MAIN_TARGET, Settings, storedValue } from '../../../shared/config/index.js';
import type { CompressionRules } from '../../../engine/content/index.js';

/** Which new objects are compressed; undefined: none. */
export function compressionIn(settings: Settings): CompressionRules | undefined {
  if (!settings.isOn('compression.enable')) return undefined;
  return {
    extensions: listIn(settings, 'extensions'),
    types: listIn(settings, 'mime_types'),
    includesEncrypted: settings.isOn('compression.allow_encryption'),
  };
}

/** A stored empty list stays empty instead of falling back to the default. */
function listIn(settings: Settings, key: 'extensions' | 'mime_types'): readonly string[] {
  const isEmpty =
    settings.rawValue(`compression.${key}`) === '' &&
    storedValue(settings.stored, 'compression', MAIN_TARGET, key) === '';
  return isEmpty ? [] : settings.list(`compression.${key}`);
}

/** Throws a UsageError if the compression variables are invalid. */
export function checkCompression(environment: Settings['environment']): void {
  const fault = new Settings(environment, {}).faults().find((text) => text.startsWith('MINIO_COMPRESS'));
  if (fault !== undefined) throw new UsageError(fault, 'correct it, or unset it');
}
