/** The editor of the server configuration. Environment variables override it and are shown read-only. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { harmless, type Consent } from '../base/consent.js';
import { useAction, useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { Dialog } from '../ui/dialog.js';
import { Pending, showToast } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import { helpFor, Overrides, useSubsystem, Values, type Help, type SubsystemProps } from './config-fields.js';
import {
  expectTargets,
  removedTargets,
  saveTargets,
  saveValues,
  targetsIn,
  valuesIn,
  type Config,
} from './config-lines.js';
import { risksOf } from './config-risks.js';
import { NotificationTargets } from './notification-targets.js';

export function Configuration(): JSX.Element {
  const { value, error, reload } = useLoad((signal) => helpFor('', signal), 'settings');
  const [edited, setEdited] = useState<Help>();
  if (value === undefined) return <Pending of={{ value, error, reload }} />;
  const Editor = edited?.key.startsWith('notify_') === true ? NotificationTargets : Edit;
  return (
    <>
      <Table columns={[t('Subsystem'), t('Description')]}>
        {value.map((one) => (
          <tr key={one.key}>
            <th scope="row">
              <button type="button" class="quiet name-button" onClick={() => setEdited(one)}>
                {one.key}
              </button>
            </th>
            <td class="wrap">{one.description}</td>
          </tr>
        ))}
      </Table>
      {edited !== undefined && <Editor subsystem={edited} onClose={() => setEdited(undefined)} />}
    </>
  );
}

function Edit({ subsystem: { key, description, multipleTargets }, onClose }: SubsystemProps): JSX.Element {
  const loaded = useSubsystem(key);
  const [changes, setChanges] = useState<Readonly<Record<string, string>>>({});
  const [edited, setEdited] = useState<string>();
  const { isBusy, error, run } = useAction();
  const { help = [], config } = loaded.value ?? {};
  const lines = [...(config?.targets.values() ?? [])].map((line) => `${line}\n`).join('');
  const text = edited ?? lines;
  const done = (outcome: string): void => {
    showToast(outcome);
    onClose();
  };
  const submit = async (seen: Config): Promise<void> => {
    const wanted = multipleTargets ? targetsIn(key, text) : seen.targets;
    const save = (consent: Consent): Promise<void> =>
      (multipleTargets ? saveTargets(consent, key, seen, wanted) : saveValues(consent, key, seen, changes)).then(done);
    const removed = removedTargets(seen, wanted);
    const risks = risksOf(key, changes);
    if (removed.length > 0)
      confirmAction({
        title: t('Remove {count|target|targets}?', { count: removed.length }),
        action: t('Remove'),
        read: (signal) => expectTargets(key, seen, removed, signal),
        subject: () => removed.join(', '),
        consequences: () => [
          t('The settings of each target, including its secrets, are permanently deleted.'),
          ...risks,
        ],
        run: save,
      });
    else if (risks.length > 0)
      confirmAction({
        title: t('Change the settings for {name}?', { name: key }),
        action: t('Save'),
        read: (signal) => expectTargets(key, seen, [...seen.targets.keys()], signal),
        consequences: () => risks,
        run: save,
      });
    else await save(harmless('removes no target and has no risk'));
  };
  return (
    <Dialog
      title={key}
      action={t('Save')}
      isWide
      isBlocked={multipleTargets ? text === lines : Object.keys(changes).length === 0}
      isBusy={isBusy}
      error={error}
      onSubmit={() => config !== undefined && run(() => submit(config))}
      onClose={onClose}
    >
      <p class="hint">{description}</p>
      {config === undefined && <Pending of={loaded} />}
      {config !== undefined && <Overrides config={config} />}
      {config !== undefined && multipleTargets && (
        <>
          <textarea
            class="code"
            rows={6}
            spellcheck={false}
            aria-label={t('Settings for {name}', { name: key })}
            value={text}
            onInput={(event) => setEdited(event.currentTarget.value)}
          />
          <p class="hint">
            {t('One line per target: {example}. Delete a line to remove its target. Stored secrets are not shown.', {
              example: `${key}:name key=value`,
            })}
          </p>
          <dl class="facts keys">
            {help.map((one) => (
              <div key={one.key}>
                <dt class="code">{one.key}</dt>
                <dd>{one.description}</dd>
              </div>
            ))}
          </dl>
        </>
      )}
      {config !== undefined && !multipleTargets && (
        <Values help={help} stored={valuesIn(config.targets.get(key))} changes={changes} onChange={setChanges} />
      )}
    </Dialog>
  );
}
