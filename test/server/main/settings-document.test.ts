import { expect, it, vi } from 'vitest';

import { SETTINGS_PATH, SettingsDocument } from '../../../src/server/main/node/settings-document.js';
import { memoryDocuments } from '../../support/doubles/memory-documents.js';

it('applies stored settings even if their history entry cannot be written', async () => {
  const documents = memoryDocuments(new Map(), {
    onAccess(path) {
      if (path !== SETTINGS_PATH) throw new Error('no quorum');
    },
  });
  const announce = vi.fn(() => Promise.resolve());
  const settings = new SettingsDocument(documents, announce);
  await expect(settings.change((stored) => stored, 'compression enable=off')).rejects.toThrow('no quorum');
  expect(announce).toHaveBeenCalledOnce();
});
