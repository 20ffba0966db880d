/** Checkboxes for choosing among names that the server lists, such as a user's policies or a group's members. */
import type { JSX } from 'preact';
import { useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { Checkbox } from '../ui/controls.js';
import { Pending } from '../ui/notes.js';

interface PicksProps {
  readonly label: string;
  readonly list: (signal: AbortSignal) => Promise<readonly string[]>;
  readonly chosen: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
}

export function Picks({ label, list, chosen, onChange }: PicksProps): JSX.Element {
  const loaded = useLoad(list, label);
  // A chosen name may be missing from the server's list: a policy can be attached although it does not exist.
  const names = [...new Set([...(loaded.value ?? []), ...chosen])];
  return (
    <fieldset class="picks">
      <legend>{label}</legend>
      {loaded.value === undefined && <Pending of={loaded} />}
      {loaded.value !== undefined && names.length === 0 && <p class="hint">{t('None')}</p>}
      {names.map((name) => (
        <Checkbox
          key={name}
          label={name}
          value={chosen.includes(name)}
          onChange={(isOn) => onChange(isOn ? [...chosen, name] : chosen.filter((other) => other !== name))}
        />
      ))}
    </fieldset>
  );
}
