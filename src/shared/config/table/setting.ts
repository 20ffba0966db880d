/** Definitions of settings and of the subsystems that group them. */
import type { ValueType } from '../value-types.js';

export interface Setting<Key extends string = string> {
  readonly key: Key;
  readonly type: ValueType;
  readonly default: string;
  readonly meaning: string;
  /** Stored for MinIO only: this server does not apply it. */
  readonly isIdle?: true;
  /** Must not be empty if its subsystem is enabled. */
  readonly isRequired?: true;
  /** Included by `admin config export`, but hidden by `admin config get`. */
  readonly isSecret?: true;
  /** Deprecated: shown only if it is set. */
  readonly isFormer?: true;
  /**
   * Shown and exported only if it differs from the default, because MinIO rejects this key in an import. For example,
   * MinIO reads some settings only from the environment.
   */
  readonly isHiddenIfDefault?: true;
  /** Alternative environment variables. MINIO_<SUBSYSTEM>_<KEY> overrides them. */
  readonly variables?: readonly string[];
}

type SettingFlags = Omit<Setting, 'key' | 'type' | 'default' | 'meaning' | 'isIdle'>;

export interface Subsystem<Name extends string = string, Key extends string = string> {
  readonly name: Name;
  readonly meaning: string;
  /** Changes take effect immediately on all nodes instead of after a restart. */
  readonly isLive?: true;
  /** Supports several named targets, such as `notify_webhook:primary`. */
  readonly hasTargets?: true;
  /** Set if this server does not support the subsystem. The text tells the operator what that means. */
  readonly missing?: string;
  /** Deprecated. */
  readonly isFormer?: true;
  readonly settings: readonly Setting<Key>[];
}

/** A setting that this server applies. */
export const setting = <const Key extends string>(
  key: Key,
  type: ValueType,
  value: string,
  meaning: string,
  flags: SettingFlags = {},
): Setting<Key> => ({ key, type, default: value, meaning, ...flags });

/** A setting that is stored for MinIO only. */
export const idle: typeof setting = (...columns) => ({ ...setting(...columns), isIdle: true });

/** Returns copies of these settings with `isIdle` set, for a subsystem that this server stores but does not apply. */
export const kept = <Key extends string>(settings: readonly Setting<Key>[]): readonly Setting<Key>[] =>
  settings.map((one) => ({ ...one, isIdle: true }));

export const subsystem = <const Name extends string, Key extends string>(
  name: Name,
  meaning: string,
  facts: Omit<Subsystem, 'name' | 'meaning' | 'settings'>,
  settings: readonly Setting<Key>[],
): Subsystem<Name, Key> => ({ name, meaning, ...facts, settings });
