/**
 * Settings as MinIO keeps them on the drives, in `config/config.json`:
 * `{"api":{"_":[{"key":"root_access","value":"on"}]}}`.
 *
 * A target is one instance of a subsystem, such as `primary` in `notify_webhook:primary`. Every subsystem has an
 * unnamed one.
 */
import type { Subsystem } from './table/setting.js';

/** By subsystem and target. Absent settings have their default values. */
export type StoredSettings = Readonly<
  Record<string, Readonly<Record<string, readonly { readonly key: string; readonly value: string }[] | null>>>
>;

/** The unnamed target. */
export const MAIN_TARGET = '_';

export const storedValue = (
  stored: StoredSettings,
  subsystem: string,
  target: string,
  key: string,
): string | undefined => stored[subsystem]?.[target]?.find((setting) => setting.key === key)?.value;

/** Returns a copy with these values set. */
export function withValues(
  stored: StoredSettings,
  subsystem: string,
  target: string,
  values: ReadonlyMap<string, string>,
): StoredSettings {
  const before = (stored[subsystem]?.[target] ?? []).filter(({ key }) => !values.has(key));
  const settings = [...before, ...[...values].map(([key, value]) => ({ key, value }))];
  return { ...stored, [subsystem]: { ...stored[subsystem], [target]: settings } };
}

/** Returns a copy without the target, or without the given keys of the target. */
export function withoutValues(
  stored: StoredSettings,
  subsystem: string,
  target: string,
  keys?: readonly string[],
): StoredSettings {
  const { [target]: settings, ...others } = stored[subsystem] ?? {};
  if (keys === undefined) return { ...stored, [subsystem]: others };
  return {
    ...stored,
    [subsystem]: { ...others, [target]: (settings ?? []).filter(({ key }) => !keys.includes(key)) },
  };
}

/**
 * Whether a target is active. If `enable` has a value, stored or by default, that decides. Otherwise the target is in
 * use if one of its required settings has a value. A subsystem without required settings is then in use only if it has
 * no `enable` setting at all.
 */
export function isInUse(stored: StoredSettings, { settings, name }: Subsystem, target: string): boolean {
  const valueOf = (key: string): string | undefined => {
    const setting = settings.find((one) => one.key === key);
    return setting && (storedValue(stored, name, target, key) ?? setting.default);
  };
  const enable = valueOf('enable');
  if (enable !== undefined && enable !== '') return enable === 'on';
  const required = settings.filter(({ isRequired }) => isRequired === true);
  return required.length === 0 ? enable === undefined : required.some(({ key }) => valueOf(key) !== '');
}
