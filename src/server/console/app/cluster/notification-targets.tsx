/** The form that adds, edits and removes the notification targets of one type. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { harmless } from '../base/consent.js';
import { useAction } from '../base/load.js';
import { session } from '../base/session.js';
import { t } from '../base/text.js';
import { kindOf, rulesSendingTo, TargetFault, useTargets } from '../bucket/targets.js';
import { confirmAction } from '../ui/confirm.js';
import { Dialog } from '../ui/dialog.js';
import { Field, TextField } from '../ui/field.js';
import { Pending, showToast } from '../ui/notes.js';
import { Overrides, useSubsystem, Values, type SubsystemProps } from './config-fields.js';
import { expectTargets, saveTargets, saveValues, valuesIn, type Config } from './config-lines.js';

const NEW = '';

export function NotificationTargets({ subsystem: { key, description }, onClose }: SubsystemProps): JSX.Element {
  const loaded = useSubsystem(key);
  const running = useTargets().value?.filter(({ arn }) => arn.endsWith(`:${kindOf(key)}`));
  const [selected, setSelected] = useState<string>();
  const [name, setName] = useState('');
  const [changes, setChanges] = useState<Readonly<Record<string, string>>>({});
  const { isBusy, error, run } = useAction();
  const { help = [], config } = loaded.value ?? {};
  const targets = [...(config?.targets.keys() ?? [])];
  const isEnabled = (one: string): boolean => valuesIn(config?.targets.get(one)).get('enable') !== 'off';
  // The server always lists the default target (named `key`), even if it was never set up. Preselect it only if it is
  // enabled.
  const target = selected ?? targets.find((one) => one !== key || isEnabled(one)) ?? NEW;
  const done = (outcome: string): void => {
    showToast(outcome);
    onClose();
  };
  const save = async (seen: Config): Promise<void> => {
    if (target === NEW && seen.targets.has(`${key}:${name}`))
      throw new Error(t('The target {name} already exists.', { name }));
    done(
      await saveValues(
        harmless('stores the form as it is shown'),
        target === NEW ? `${key}:${name}` : target,
        seen,
        changes,
      ),
    );
  };
  const remove = (seen: Config): void =>
    confirmAction({
      title: t('Remove {count|target|targets}?', { count: 1 }),
      action: t('Remove'),
      read: async (signal) => {
        await expectTargets(key, seen, [target], signal);
        return rulesSendingTo(target, signal);
      },
      subject: () => target,
      consequences: (rules) => [
        t('The settings of each target, including its secrets, are permanently deleted.'),
        ...rules.map((rule) =>
          t('The bucket {bucket} has a rule that sends {events} to this target. These events will be lost.', rule),
        ),
        session.value?.isRoot !== true && t('Rules that you are not allowed to read may also use this target.'),
      ],
      run: (consent) =>
        saveTargets(consent, key, seen, new Map([...seen.targets].filter(([one]) => one !== target))).then(done),
    });
  return (
    <Dialog
      title={key}
      action={t('Save')}
      isWide
      isBlocked={Object.keys(changes).length === 0}
      isBusy={isBusy}
      error={error}
      onSubmit={() => config !== undefined && run(() => save(config))}
      onClose={onClose}
    >
      <p class="hint">{description}</p>
      {running?.map((one) => (
        <TargetFault key={one.arn} target={one} />
      ))}
      {config === undefined ? (
        <Pending of={loaded} />
      ) : (
        <>
          <Field label={t('Target')}>
            {(props) => (
              <span class="joined">
                <select
                  {...props}
                  value={target}
                  onChange={(event) => {
                    setSelected(event.currentTarget.value);
                    setChanges({});
                  }}
                >
                  <option value={NEW}>{t('New target')}</option>
                  {targets.map((one) => (
                    <option key={one} value={one}>
                      {one === key ? t('Default target') : one.slice(key.length + 1)}
                      {!isEnabled(one) && ` (${t('Disabled')})`}
                    </option>
                  ))}
                </select>
                {target !== NEW && (
                  <button type="button" class="danger" onClick={() => remove(config)}>
                    {t('Remove target')}
                  </button>
                )}
              </span>
            )}
          </Field>
          {target === NEW && (
            <TextField
              label={t('Name')}
              hint={t('Letters, digits, hyphens and underscores. Bucket rules refer to the target by this name.')}
              value={name}
              onChange={setName}
              more={{ required: true, pattern: '[\\w\\-]+' }}
            />
          )}
          <Overrides config={config} />
          <Values
            help={help}
            stored={target === NEW ? undefined : valuesIn(config.targets.get(target))}
            changes={changes}
            onChange={setChanges}
          />
        </>
      )}
    </Dialog>
  );
}
