/** Ways to operate the console: with a mouse, or with the keyboard alone. */
import type { Locator } from 'playwright-core';
import { expect } from 'vitest';

export interface InputMethod {
  /** Activates a button, a link, a checkbox, or a row of a list. */
  readonly press: (control: Locator) => Promise<void>;
  readonly write: (field: Locator, text: string) => Promise<void>;
}

export const mouse: InputMethod = {
  press: (control) => control.click(),
  write: (field, text) => field.fill(text),
};

/** More tab stops than any view has. */
const STOPS_MAX = 150;

const hasFocus = async (control: Locator): Promise<boolean> =>
  (await control.and(control.page().locator(':focus')).count()) > 0;

/** Presses Tab until the control has the focus. */
async function reach(control: Locator): Promise<void> {
  await control.waitFor();
  const passed: string[] = [];
  while (!(await hasFocus(control))) {
    if (passed.length > STOPS_MAX) expect.fail(`Tab never came to ${String(control)}, but to ${passed.join(' | ')}`);
    await control.page().keyboard.press('Tab');
    const stop = '(document.activeElement.getAttribute("aria-label") ?? document.activeElement.textContent)';
    passed.push((await control.page().evaluate<string>(stop)).trim().slice(0, 40));
  }
}

/** A list is one tab stop, and the arrow keys move within it. */
async function reachRow(row: Locator): Promise<void> {
  const page = row.page();
  const list = row.locator('xpath=ancestor::*[@role="grid"]');
  await reach(list);
  await page.keyboard.press('Home');
  const count = await list.getByRole('row').count();
  for (let moves = 0; (await list.getAttribute('aria-activedescendant')) !== (await row.getAttribute('id')); moves++) {
    if (moves > count) expect.fail(`the arrows never came to ${String(row)}`);
    await page.keyboard.press('ArrowDown');
  }
}

export const keys: InputMethod = {
  press: async (control) => {
    // Tab skips a disabled control, such as the button of a confirmation whose plan is still being read.
    await control.and(control.page().locator(':not(:disabled)')).waitFor();
    const isRow = (await control.getAttribute('role')) === 'row';
    await (isRow ? reachRow(control) : reach(control));
    const isBox = (await control.getAttribute('type')) === 'checkbox';
    await control.page().keyboard.press(isBox ? 'Space' : 'Enter');
  },
  write: async (field, text) => {
    await reach(field);
    await field.page().keyboard.press('ControlOrMeta+a');
    await field.page().keyboard.type(text);
  },
};
