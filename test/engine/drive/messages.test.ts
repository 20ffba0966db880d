import { expect, it } from 'vitest';

import { BatchBuffer, bytesAt } from '../../../src/engine/drive/messages.js';

it('the encoding of drive messages keeps the byte strings of each batch apart, whatever their sizes and number', () => {
  const batch = new BatchBuffer();
  const many = Array.from({ length: 40 }, (_, index) => (index % 9 === 4 ? 70_000 : 10_000));
  for (const sizes of [[], [0], [20_000, 0, 5], many, [3]]) {
    const strings = sizes.map((size, index) => Buffer.alloc(size, index + 1));
    const refs = strings.map((bytes) => batch.add(bytes));
    const transfer = batch.seal();
    const buffers = structuredClone(transfer, { transfer });
    expect(refs.map((ref, index) => strings[index]!.equals(bytesAt(buffers, ref)))).not.toContain(false);
  }
  expect(batch.seal()).toEqual([]);
});
