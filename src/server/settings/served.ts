/** What the server makes of settings that the environment or the drives may say. */
import type { Settings } from '../../config/index.js';
import { isSwitchedOn } from './judge.js';

/** Variables that may say what the drives would. */
export const configured = (environment: Settings['environment']): Settings['environment'] =>
  Object.fromEntries(Object.entries(environment).filter(([name]) => name.startsWith('MINIO_')));

/** What signatures must name; empty: any. */
export const regionIn = (settings: Settings): string => settings.said('site.region') || settings.said('region.name');

/** Whose pages may read answers; empty: all. */
export const originsIn = (settings: Settings): readonly string[] =>
  settings.list('api.cors_allow_origin').map((origin) => origin.toLowerCase());

/** Neither the root user nor his access keys are let in. */
export function isRootDisabled(settings: Settings): boolean {
  const said = settings.said('api.root_access');
  return said !== '' && !isSwitchedOn(said);
}

export const hasDefaultClasses = (settings: Settings): boolean =>
  settings.chosen('storage_class.standard') === undefined && settings.chosen('storage_class.rrs') === undefined;

const SCANNER_CYCLE_MS_MIN = 1000;

/** Pause between walks over all objects; undefined: mts decides. */
export function scannerCycleMs(settings: Settings): number | undefined {
  const cycle = settings.given('scanner.cycle');
  return cycle === undefined ? undefined : Math.max(settings.milliseconds('scanner.cycle'), SCANNER_CYCLE_MS_MIN);
}
