/** Translation of the console's text into the user's language. */
import { fillPattern } from '../../../../shared/base/values.js';
import { Cell } from './cell.js';
import { LABELS } from './texts/labels.js';
import { MESSAGES } from './texts/messages.js';

const CHINESE = { ...LABELS, ...MESSAGES };

type Text = keyof typeof CHINESE;
export type Language = 'en' | 'zh';
type Values = Readonly<Record<string, string | number>>;

const KEPT = 'mts-language';
const kept = localStorage.getItem(KEPT);

export const language = new Cell<Language>(
  kept === 'en' || kept === 'zh' ? kept : navigator.language.startsWith('zh') ? 'zh' : 'en',
);

export function choose(chosen: Language): void {
  localStorage.setItem(KEPT, chosen);
  language.set(chosen);
}

export const locale = (): string => (language.value === 'zh' ? 'zh-CN' : 'en-GB');

/**
 * Translates an English text and fills in its placeholders. `{name}` becomes `values.name`, and `{count|file|files}`
 * becomes `values.count` followed by the singular or the plural noun.
 */
export function t(text: Text, values: Values = {}): string {
  const pattern: string = language.value === 'zh' ? CHINESE[text] : text;
  return fillPattern(
    pattern,
    (name) => values[name] ?? '',
    (value) => value.toLocaleString(locale()),
  );
}
