/** What administrators stored and this server does not do. */
import { isInUse, nameOf, openStored, SUBSYSTEMS, type Subsystem } from '../../config/index.js';

/** A sentence for each feature, with what was set. */
export function unsupportedSettings(document: Uint8Array): string[] {
  const stored = openStored(document) ?? {};
  const missed = new Map<string, string[]>();
  for (const subsystem of SUBSYSTEMS as readonly Subsystem[]) {
    const { missing, settings, name } = subsystem;
    // Others only say how something is done.
    if (missing === undefined || !settings.some(({ isRequired }) => isRequired === true)) continue;
    for (const target of Object.keys(stored[name] ?? {}))
      if (isInUse(stored, subsystem, target))
        missed.set(missing, [...(missed.get(missing) ?? []), nameOf({ subsystem, target })]);
  }
  return [...missed].map(([meaning, names]) => `${names.join(', ')}: ${meaning}`);
}
