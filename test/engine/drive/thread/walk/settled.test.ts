import { expect, it } from 'vitest';

import { hasSettled } from '../../../../../src/engine/drive/thread/walk/settled.js';

it.each([
  ['right after its change', 1_800_000_000_123.4, 60, false],
  ['a moment later', 1_800_000_000_123.4, 150, true],
  ['a moment later, where the file system keeps whole seconds', 1_800_000_000_000, 150, false],
  ['two seconds later there', 1_800_000_000_000, 2200, true],
  ['before its change, by a clock that was set back', 1_800_000_000_123.4, -5000, false],
])(
  "a directory listing is cached only once the directory's last change is older than the file system's timestamp resolution: %s",
  (_, ctimeMs, laterMs, settled) => {
    expect(hasSettled(ctimeMs, ctimeMs + laterMs)).toBe(settled);
  },
);
