/**
 * Settings as `mc admin config` and `mts admin config` show them: lines that can be set again.
 *
 * A target is one instance of a subsystem, such as `primary` in `notify_webhook:primary`. Every subsystem has an
 * unnamed one.
 */
import { nameOf, type ConfigTarget } from './config-target.js';
import type { Settings } from './settings.js';
import { isInUse, MAIN_TARGET, storedValue } from './stored.js';
import { COMMENT, SUBSYSTEMS } from './table/index.js';
import type { Subsystem } from './table/setting.js';

/** One target's stored settings without secrets, preceded by the environment variables that override them. */
export const shownTarget = (settings: Settings, configTarget: ConfigTarget): string =>
  linesOf(settings, configTarget, false);

/** Like `shownTarget`, for export to another server: with secrets, and commented out if the target is not in use. */
export const exportedTarget = (settings: Settings, configTarget: ConfigTarget): string =>
  linesOf(settings, configTarget, true);

export function exportedLines(settings: Settings): string {
  return SUBSYSTEMS.flatMap((subsystem: Subsystem) => {
    if (subsystem.isFormer === true && !isStored(settings, subsystem.name)) return [];
    return settings.targets(subsystem.name).map((target) => exportedTarget(settings, { subsystem, target }));
  }).join('');
}

function linesOf(settings: Settings, configTarget: ConfigTarget, isExport: boolean): string {
  const { subsystem, target } = configTarget;
  const ofTarget = [...subsystem.settings, COMMENT].map((setting) => ({
    setting,
    value: storedValue(settings.stored, subsystem.name, target, setting.key) ?? setting.default,
    variable: settings.variable(subsystem, setting, target),
  }));
  const variables = ofTarget.flatMap(({ setting, variable }) =>
    variable === undefined || (setting.isSecret === true && !isExport)
      ? []
      : [`# ${variable.name}=${variable.value}\n`],
  );
  const pairs = ofTarget
    .filter(({ setting, value }) => {
      if (setting.isHiddenIfDefault === true && value === setting.default) return false;
      if (value === '') return setting.isFormer !== true;
      return (isExport || setting.isSecret !== true) && !(setting.key === 'enable' && value === 'on');
    })
    .map(({ setting, value }) => `${setting.key}=${/\s/.test(value) ? `"${value}"` : value} `);
  const mark = isExport && !isInUse(settings.stored, subsystem, target) ? '# ' : '';
  return `${variables.join('')}${mark}${nameOf(configTarget)} ${pairs.join('')}\n`;
}

const isStored = ({ stored }: Settings, name: string): boolean =>
  Object.values(stored[name] ?? {}).some((values) => (values ?? []).some(({ value }) => value !== '')) ||
  Object.keys(stored[name] ?? {}).some((target) => target !== MAIN_TARGET);
