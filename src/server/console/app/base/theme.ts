/** The light or dark theme, from the system or the user's choice. */
import { Cell } from './cell.js';

export type Theme = 'auto' | 'light' | 'dark';

const KEPT = 'mts-theme';
const kept = localStorage.getItem(KEPT);

export const theme = new Cell<Theme>(kept === 'light' || kept === 'dark' ? kept : 'auto');

export function chooseTheme(chosen: Theme): void {
  localStorage.setItem(KEPT, chosen);
  theme.set(chosen);
  applyTheme();
}

export function applyTheme(): void {
  document.documentElement.dataset['theme'] = theme.value;
}
