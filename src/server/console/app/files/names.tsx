/** Lists the names of the objects that a confirmation dialog is about. A long list ends with "and N more". */
import type { JSX } from 'preact';
import { t } from '../base/text.js';

const NAMED_MAX = 8;

export const Names = ({ names }: { readonly names: readonly string[] }): JSX.Element => (
  <ul>
    {names.slice(0, NAMED_MAX).map((name) => (
      <li key={name}>{name}</li>
    ))}
    {names.length > NAMED_MAX && <li>{t('and {count} more', { count: names.length - NAMED_MAX })}</li>}
  </ul>
);
