/** Finds stored settings that this server does not support. */
import { isInUse, nameOf, openStored, SUBSYSTEMS, type Subsystem } from '../../../shared/config/index.js';

/** One message for each feature, naming the settings. */
export function unsupportedSettings(document: Uint8Array): string[] {
  const stored = openStored(document) ?? {};
  const missed = new Map<string, string[]>();
  for (const subsystem of SUBSYSTEMS as readonly Subsystem[]) {
    const { missing, settings, name } = subsystem;
    // `missing` is set for an unsupported subsystem, and describes the consequence. A subsystem without required
    // settings only tunes behavior, so it needs no warning.
    if (missing === undefined || !settings.some(({ isRequired }) => isRequired === true)) continue;
    for (const target of Object.keys(stored[name] ?? {}))
      if (isInUse(stored, subsystem, target))
        missed.set(missing, [...(missed.get(missing) ?? []), nameOf({ subsystem, target })]);
  }
  return [...missed].map(([meaning, names]) => `${names.join(', ')}: ${meaning}`);
}
