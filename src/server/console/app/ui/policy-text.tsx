/** A policy editor that checks syntax while the user types. The server does the full validation. */
import type { JSX } from 'preact';
import { useId } from 'preact/hooks';
import { isRecord } from '../../../../shared/base/values.js';
import { t } from '../base/text.js';

const MEMBERS = [
  'Sid',
  'Effect',
  'Principal',
  'NotPrincipal',
  'Action',
  'NotAction',
  'Resource',
  'NotResource',
  'Condition',
];

/** The first error that can be detected without the server. */
export function problemOf(text: string): string | undefined {
  let policy: unknown;
  try {
    policy = JSON.parse(text);
  } catch (error) {
    const position = /position (\d+)/.exec(String(error))?.[1];
    if (position === undefined) return t('Invalid JSON.');
    return t('Invalid JSON on line {line}.', { line: text.slice(0, Number(position)).split('\n').length });
  }
  const statements = [(isRecord(policy) ? policy['Statement'] : undefined) ?? []].flat();
  if (statements.length === 0) return t('"Statement" must be a statement or a non-empty array of statements.');
  for (const [index, one] of statements.entries()) {
    const problem = problemOfStatement(one);
    if (problem !== undefined) return t('Statement {number}: {problem}', { number: index + 1, problem });
  }
  return undefined;
}

function problemOfStatement(statement: unknown): string | undefined {
  if (!isRecord(statement)) return t('must be an object.');
  const unknown = Object.keys(statement).find((name) => !MEMBERS.includes(name));
  if (unknown !== undefined) return t('unknown field "{name}".', { name: unknown });
  if (statement['Effect'] !== 'Allow' && statement['Effect'] !== 'Deny')
    return t('"Effect" must be "Allow" or "Deny".');
  const actions = [statement['Action'] ?? statement['NotAction'] ?? []].flat() as unknown[];
  if (actions.length === 0) return t('"Action" is missing.');
  const odd = actions.find(
    (action) => typeof action !== 'string' || !/^(\*|(s3|admin|sts|kms|s3express):.+)$/.test(action),
  );
  return odd === undefined
    ? undefined
    : t('{action} is not a valid action. Use a name such as s3:GetObject or admin:*.', { action: JSON.stringify(odd) });
}

interface PolicyTextProps {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

export function PolicyText({ label, value, onChange }: PolicyTextProps): JSX.Element {
  const id = useId();
  const problem = problemOf(value);
  return (
    <div class="policy-text">
      <textarea
        class="code"
        aria-label={label}
        aria-invalid={problem !== undefined}
        aria-describedby={id}
        spellcheck={false}
        rows={Math.min(20, Math.max(10, value.split('\n').length + 1))}
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      <p id={id} class={problem === undefined ? 'hint' : 'hint bad'} role="status">
        {problem ?? t('No syntax errors. The server validates the policy when you save it.')}
      </p>
    </div>
  );
}
