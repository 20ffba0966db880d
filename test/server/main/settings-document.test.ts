import { expect, it, vi } from 'vitest';

import { LocalLocker } from '../../../src/engine/cluster/index.js';
import { SETTINGS_PATH, SettingsDocument } from '../../../src/server/main/node/settings-document.js';

it('applies stored settings even if their history entry cannot be written', async () => {
  const write = (path: string): Promise<void> =>
    path === SETTINGS_PATH ? Promise.resolve() : Promise.reject(new Error('no quorum'));
  const documents = { async *list() {}, read: () => Promise.resolve(undefined), write, remove: write };
  const announce = vi.fn(() => Promise.resolve());
  const settings = new SettingsDocument(documents, new LocalLocker(), announce);
  await expect(settings.change((stored) => stored, 'compression enable=off')).rejects.toThrow('no quorum');
  expect(announce).toHaveBeenCalledOnce();
});
