/**
 * Looks up the effective value of a setting: from the environment, else the stored value, else the default. If the
 * value found is invalid, the default applies.
 *
 * A subsystem is a group of settings, such as `api`. A target is one instance of a subsystem, such as `primary` in
 * `notify_webhook:primary`. Every subsystem also has an unnamed target.
 */
import { parseGoDurationMs } from '../base/index.js';
import { nameOf, shown } from './config-target.js';
import { MAIN_TARGET, storedValue, type StoredSettings } from './stored.js';
import { COMMENT, settingNamed, SUBSYSTEMS, subsystemNamed, type SettingName } from './table/index.js';
import type { Setting, Subsystem } from './table/setting.js';
import { normalizedValue, expectedValues } from './value-types.js';

export type Environment = Readonly<Record<string, string | undefined>>;

export class Settings {
  constructor(
    readonly environment: Environment,
    readonly stored: StoredSettings,
  ) {}

  text(name: SettingName, target = MAIN_TARGET): string {
    return this.given(name, target) ?? locationOf(name).setting.default;
  }

  /** Undefined if the setting is unset or invalid. */
  given(name: SettingName, target = MAIN_TARGET): string | undefined {
    return normalizedValue(locationOf(name).setting.type, this.rawValue(name, target)) || undefined;
  }

  /**
   * Like `given`, but also undefined if the value equals the default. Servers store default values too, so a stored
   * default does not show that the operator chose it.
   */
  chosen(name: SettingName): string | undefined {
    const value = this.given(name);
    return value === locationOf(name).setting.default ? undefined : value;
  }

  /** The raw value, valid or not; empty if unset. */
  rawValue(name: SettingName, target = MAIN_TARGET): string {
    const { subsystem, setting } = locationOf(name);
    return this.#said(subsystem, setting, target);
  }

  /** One message per invalid value among the settings that this server applies. */
  faults(): string[] {
    return SUBSYSTEMS.flatMap((subsystem: Subsystem) =>
      this.targets(subsystem.name).flatMap((target) =>
        subsystem.settings.flatMap((setting) => {
          const rawValue = this.#said(subsystem, setting, target);
          if (setting.isIdle === true || normalizedValue(setting.type, rawValue) !== undefined) return [];
          const where =
            this.variable(subsystem, setting, target)?.name ?? `${nameOf({ subsystem, target })} ${setting.key}`;
          return [`${where} is ${shown(setting, rawValue)}; it must be ${expectedValues(setting.type)}`];
        }),
      ),
    );
  }

  #said(subsystem: Subsystem, setting: Setting, target: string): string {
    return (
      this.variable(subsystem, setting, target)?.value ??
      (storedValue(this.stored, subsystem.name, target, setting.key) ?? '').trim()
    );
  }

  isOn(name: SettingName, target = MAIN_TARGET): boolean {
    return this.text(name, target) === 'on';
  }

  /** Parses a duration setting. */
  milliseconds(name: SettingName, target = MAIN_TARGET): number {
    return parseGoDurationMs(this.text(name, target)) ?? 0;
  }

  /** Parses a comma-separated setting. */
  list(name: SettingName): readonly string[] {
    return this.text(name)
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  }

  /** The configured targets, starting with the unnamed one. */
  targets(name: string): readonly string[] {
    const subsystem = subsystemNamed(name);
    const named = subsystem?.hasTargets ? Object.keys(this.environment) : [];
    const all = new Set([
      ...Object.keys(this.stored[name] ?? {}),
      ...named.flatMap((variable) => targetIn(variable, subsystem) ?? []),
    ]);
    all.delete(MAIN_TARGET);
    return [MAIN_TARGET, ...[...all].sort()];
  }

  /** The environment variable that sets the value. */
  variable(
    subsystem: Subsystem,
    setting: Setting,
    target = MAIN_TARGET,
  ): { readonly name: string; readonly value: string } | undefined {
    for (const name of variablesOf(subsystem, setting, target)) {
      const value = (this.environment[name] ?? '').trim();
      if (value !== '') return { name, value };
    }
    return undefined;
  }
}

function locationOf(name: SettingName): { readonly subsystem: Subsystem; readonly setting: Setting } {
  const [subsystemName = '', key = ''] = name.split('.');
  const subsystem = subsystemNamed(subsystemName);
  const setting = subsystem && settingNamed(subsystem, key);
  if (subsystem === undefined || setting === undefined) throw new Error(`assertion failed: unknown setting ${name}`);
  return { subsystem, setting };
}

const variableOf = ({ name }: Subsystem, { key }: Setting): string => `MINIO_${name}_${key}`.toUpperCase();

/** The names of the environment variables for a setting, highest precedence first. */
export function variablesOf(subsystem: Subsystem, setting: Setting, target = MAIN_TARGET): readonly string[] {
  const name = variableOf(subsystem, setting);
  return target === MAIN_TARGET ? [name, ...(setting.variables ?? [])] : [`${name}_${target}`];
}

/**
 * The target that an environment variable names, such as `PRIMARY` in `MINIO_NOTIFY_WEBHOOK_ENDPOINT_PRIMARY`.
 * Undefined if the variable has no target suffix or is not a setting of this subsystem.
 */
function targetIn(variable: string, subsystem: Subsystem | undefined): string | undefined {
  if (subsystem === undefined || !variable.startsWith(`MINIO_${subsystem.name.toUpperCase()}_`)) return undefined;
  const starts = [...subsystem.settings, COMMENT].map((setting) => variableOf(subsystem, setting));
  // Longest match: REDIRECT_URI_DYNAMIC is not the REDIRECT_URI of a target DYNAMIC.
  const [start = variable] = starts
    .filter((text) => variable === text || variable.startsWith(`${text}_`))
    .sort((a, b) => b.length - a.length);
  return variable === start ? undefined : variable.slice(start.length + 1);
}
