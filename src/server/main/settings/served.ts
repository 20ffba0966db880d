/** Interprets settings that can come from the environment or from the drives. */
import type { Settings } from '../../../shared/config/index.js';
import { isSwitchedOn } from './validate.js';

/** The variables that can override stored settings. */
export const configured = (environment: Settings['environment']): Settings['environment'] =>
  Object.fromEntries(Object.entries(environment).filter(([name]) => name.startsWith('MINIO_')));

/** The region that signatures must name; empty: any. */
export const regionIn = (settings: Settings): string =>
  settings.rawValue('site.region') || settings.rawValue('region.name');

/** The allowed CORS origins; empty: all. */
export const originsIn = (settings: Settings): readonly string[] =>
  settings.list('api.cors_allow_origin').map((origin) => origin.toLowerCase());

/** True if access is disabled for the root user and its access keys. */
export function isRootDisabled(settings: Settings): boolean {
  const said = settings.rawValue('api.root_access');
  return said !== '' && !isSwitchedOn(said);
}

export function usesDirectIo(settings: Settings): boolean {
  const [on, off] = [settings.rawValue('api.odirect'), settings.rawValue('api.disable_odirect')];
  return (on === '' || isSwitchedOn(on)) && (off === '' || !isSwitchedOn(off));
}

export const hasDefaultClasses = (settings: Settings): boolean =>
  settings.chosen('storage_class.standard') === undefined && settings.chosen('storage_class.rrs') === undefined;

const SCANNER_CYCLE_MS_MIN = 1000;

/** The pause between scan cycles; undefined if `scanner.cycle` is not set, in which case the scanner chooses it. */
export function scannerCycleMs(settings: Settings): number | undefined {
  const cycle = settings.given('scanner.cycle');
  return cycle === undefined ? undefined : Math.max(settings.milliseconds('scanner.cycle'), SCANNER_CYCLE_MS_MIN);
}
