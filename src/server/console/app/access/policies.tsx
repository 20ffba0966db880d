/** Named policies, which are attached to users and groups. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useAction, useEditor, useLoad } from '../base/load.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { CreateButton, Editable } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { Problem, Waiting } from '../ui/notes.js';
import { PolicyText, problemOf } from '../ui/policy-text.js';
import { Table } from '../ui/table.js';
import { createPolicy, deletePolicy, expectPolicy, listPolicies, replacePolicy } from './calls.js';

/** The policies that every server has. */
const BUILT_IN = new Set(['consoleAdmin', 'diagnostics', 'readonly', 'readwrite', 'writeonly']);

const EXAMPLE = {
  Version: '2012-10-17',
  Statement: [
    {
      Effect: 'Allow',
      Action: ['s3:ListBucket', 's3:GetObject'],
      Resource: ['arn:aws:s3:::photos', 'arn:aws:s3:::photos/*'],
    },
  ],
};

/** One line for each statement: its effect, actions and resources, and whether it has conditions. */
function statementsOf(document: unknown): readonly string[] {
  const { Statement = [] } = document as { Statement?: Readonly<Record<string, string | string[]>>[] };
  return [Statement].flat().map((statement) => {
    const list = (name: string): string =>
      statement[name] === undefined
        ? ''
        : `${name.startsWith('Not') ? `${name} ` : ''}${[statement[name]].flat().join(', ')}`;
    const resources = list('Resource') || list('NotResource');
    return [
      list('Effect'),
      list('Action') || list('NotAction'),
      resources === '' ? '' : `→ ${resources}`,
      Object.keys(statement['Condition'] ?? {}).length === 0 ? '' : t('(with conditions)'),
    ].join(' ');
  });
}

export function Policies(): JSX.Element {
  const { value, error, reload } = useLoad(listPolicies, 'policies');
  const [edited, setEdited, closeEditor] = useEditor<{ readonly name: string; readonly text: string }>(reload);
  return (
    <>
      {may('admin:CreatePolicy') && (
        <div class="finder">
          <CreateButton
            label={t('Create policy')}
            onClick={() => setEdited({ name: '', text: JSON.stringify(EXAMPLE, null, 2) })}
          />
        </div>
      )}
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      {value === undefined && error === undefined && <Waiting />}
      {value !== undefined && (
        <Table columns={[t('Policy'), t('Statements')]}>
          {Object.entries(value).map(([name, document]) => (
            <tr key={name}>
              <th scope="row">
                <button
                  type="button"
                  class="quiet name-button"
                  onClick={() => setEdited({ name, text: JSON.stringify(document, null, 2) })}
                >
                  {name}
                </button>
              </th>
              <td class="code wrap">
                {statementsOf(document).map((line) => (
                  <p key={line}>{line}</p>
                ))}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {edited !== undefined && <EditPolicy policy={edited} onClose={closeEditor} />}
    </>
  );
}

interface EditPolicyProps {
  readonly policy: { readonly name: string; readonly text: string };
  readonly onClose: () => void;
}

function EditPolicy({ policy, onClose }: EditPolicyProps): JSX.Element {
  const [name, setName] = useState(policy.name);
  const [text, setText] = useState(policy.text);
  const { isBusy, error, run } = useAction();
  const isNew = policy.name === '';
  const mayChange = may('admin:CreatePolicy');
  const replace = (document: object): Promise<void> =>
    replacePolicy(name, JSON.parse(policy.text), document).then(onClose);
  const save = (): void =>
    run(() => (isNew ? createPolicy(name, JSON.parse(text)).then(onClose) : replace(JSON.parse(text) as object)));
  const remove = (): void =>
    confirmAction({
      title: t('Delete policy {name}?', { name }),
      action: t('Delete'),
      read: (signal) => expectPolicy(name, JSON.parse(policy.text), signal),
      consequences: () => [
        t('The policy is permanently deleted. OpenID users whose claims or role name it lose its permissions.'),
      ],
      run: (consent) => deletePolicy(consent, name).then(onClose),
    });
  return (
    <Dialog
      title={isNew ? t('Create policy') : policy.name}
      {...(mayChange && { action: isNew ? t('Create') : t('Save') })}
      isWide
      isBlocked={name.trim() === '' || problemOf(text) !== undefined}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      {isNew && <TextField label={t('Name')} value={name} onChange={setName} isFirst />}
      <Editable isAllowed={mayChange}>
        <PolicyText label={t('Policy')} value={text} onChange={setText} />
      </Editable>
      {!isNew && mayChange && (
        <p class="hint">{t('Changes apply immediately to every user and group that has this policy.')}</p>
      )}
      {!isNew && !BUILT_IN.has(policy.name) && may('admin:DeletePolicy') && (
        <button type="button" class="danger" disabled={isBusy} onClick={remove}>
          {t('Delete policy')}
        </button>
      )}
    </Dialog>
  );
}
