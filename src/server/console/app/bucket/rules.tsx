/** The rules of a lifecycle or notification configuration. Rules that other clients wrote are preserved as they are. */
import type { ComponentChildren, JSX } from 'preact';
import type { Consent } from '../base/consent.js';
import { conflict, readDocument, updateDocument } from '../base/documents.js';
import { parse } from '../base/s3.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { IconButton } from '../ui/controls.js';

export interface RuleDocument {
  readonly path: string;
  /** Builds the document from serialized rules. */
  readonly wrap: (rules: string) => string;
  /** Called after each change. */
  readonly onChange: () => Promise<void>;
}

/**
 * A rule as XML. XMLSerializer adds an `xmlns` attribute to the rule. It is removed, because the configuration document
 * that the console sends to the server declares no namespace.
 */
export const serialize = (rule: Element): string =>
  new XMLSerializer().serializeToString(rule).replace(/^(<\w+) xmlns="[^"]*"/, '$1');

const rulesIn = (text: string): readonly Element[] =>
  [...parse(text).documentElement.children].filter(({ tagName }) => tagName !== 'ExpiryUpdatedAt');

async function updateRules(
  consent: Consent,
  { path, wrap, onChange }: RuleDocument,
  change: (current: readonly string[]) => readonly string[],
): Promise<void> {
  await updateDocument(consent, path, (current) => wrap(change(rulesIn(current).map(serialize)).join('')));
  await onChange();
}

export const addRule = (consent: Consent, document: RuleDocument, rule: string): Promise<void> =>
  updateRules(consent, document, (current) => [...current, rule]);

/** The index of `rule` among the server's `current` rules. Throws if another client has changed or removed it. */
function positionOf(rule: Element, current: readonly string[]): number {
  const index = current.indexOf(serialize(rule));
  if (index < 0) throw conflict();
  return index;
}

interface RulesProps {
  readonly document: RuleDocument;
  readonly text: string;
  /** The warning that is shown before a rule is removed. */
  readonly consequence: string;
  /** Describes a rule. */
  readonly children: (rule: Element) => ComponentChildren;
}

export function Rules({ document, text, consequence, children }: RulesProps): JSX.Element {
  const rules = rulesIn(text);
  if (rules.length === 0) return <p class="rules hint">{t('No rules.')}</p>;
  const remove = (rule: Element): void =>
    confirmAction({
      title: t('Remove this rule?'),
      action: t('Remove'),
      read: async (signal) => void positionOf(rule, rulesIn(await readDocument(document.path, signal)).map(serialize)),
      subject: () => children(rule),
      consequences: () => [consequence],
      run: (consent) => updateRules(consent, document, (current) => current.toSpliced(positionOf(rule, current), 1)),
    });
  return (
    <ul class="rules">
      {rules.map((rule) => (
        <li key={serialize(rule)}>
          <div>{children(rule)}</div>
          <IconButton icon="close" label={t('Remove rule')} onClick={() => remove(rule)} />
        </li>
      ))}
    </ul>
  );
}

export const textIn = (rule: Element, selector: string): string => rule.querySelector(selector)?.textContent ?? '';

export type Condition = readonly [label: string, value: string];

export const tagCondition = (tag: Element): Condition => [t('Tag'), `${textIn(tag, 'Key')}=${textIn(tag, 'Value')}`];

/** Shows which objects a rule applies to. A condition with an empty value counts as unset and is left out. */
export function Filter({ conditions }: { readonly conditions: readonly Condition[] }): JSX.Element {
  const set = conditions.filter(([, value]) => value !== '');
  return (
    <span class="filter">
      {set.length === 0 && <b>{t('All objects')}</b>}
      {set.map(([label, value]) => (
        <span key={label + value}>
          <b>{label}</b> <code>{value}</code>{' '}
        </span>
      ))}
    </span>
  );
}
