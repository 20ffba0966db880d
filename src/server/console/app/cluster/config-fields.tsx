/**
 * The form fields for a configuration subsystem (such as `api`) or for one of its targets (such as
 * `notify_webhook:primary`). They are generated from the help that the admin API returns for each key.
 */
import type { JSX } from 'preact';
import { adminGet } from '../base/admin.js';
import { useLoad, type Loaded } from '../base/load.js';
import { t } from '../base/text.js';
import { TextField } from '../ui/field.js';
import { readConfig, type Config } from './config-lines.js';

export interface Help {
  readonly key: string;
  readonly type: string;
  readonly description: string;
  readonly optional: boolean;
  readonly mtsSecret?: true;
  readonly multipleTargets: boolean;
}

export const helpFor = async (subsystem: string, signal: AbortSignal): Promise<readonly Help[]> =>
  (await adminGet<{ keysHelp: readonly Help[] }>('help-config-kv', { subSys: subsystem }, signal)).keysHelp;

export interface SubsystemProps {
  readonly subsystem: Help;
  readonly onClose: () => void;
}

export const useSubsystem = (key: string): Loaded<{ readonly help: readonly Help[]; readonly config: Config }> =>
  useLoad(async (signal) => ({ help: await helpFor(key, signal), config: await readConfig(key, signal) }), key);

export const Overrides = ({ config: { variables } }: { readonly config: Config }): JSX.Element | null =>
  variables.length === 0 ? null : (
    <p class="hint wrap">
      {t('These environment variables override the values below:')} <code>{variables.join(', ')}</code>
    </p>
  );

interface ValuesProps {
  readonly help: readonly Help[];
  /** The values that the server has stored; undefined for a new target. */
  readonly stored: ReadonlyMap<string, string> | undefined;
  readonly changes: Readonly<Record<string, string>>;
  readonly onChange: (changes: Readonly<Record<string, string>>) => void;
}

/**
 * One field per key. `stored` can lack a key: the server omits `enable=on`, some defaults, and secrets that are set.
 */
export const Values = ({ help, stored, changes, onChange }: ValuesProps): JSX.Element => (
  <>
    {help.map(({ key, type, description, optional, mtsSecret }) => {
      const isHidden = mtsSecret === true && stored?.has(key) === false && !(key in changes);
      return (
        <TextField
          key={key}
          label={key}
          hint={optional ? description : `${t('Required')}: ${description}`}
          value={changes[key] ?? stored?.get(key) ?? (key === 'enable' ? 'on' : '')}
          onChange={(value) => onChange({ ...changes, [key]: value })}
          more={{ placeholder: isHidden ? t('Set, but not shown') : type }}
        />
      );
    })}
  </>
);
