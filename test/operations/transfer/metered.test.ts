import { describe, expect, it } from 'vitest';
import { Meter } from '../../../src/operations/transfer/metered.js';

async function* source(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield await Promise.resolve(Buffer.from(text));
}

describe('a meter', () => {
  const metered = (sizeBytes: number): { readonly meter: Meter; moved: number } => {
    const seen = { moved: 0, meter: undefined as unknown as Meter };
    seen.meter = new Meter({
      sizeBytes,
      limits: [],
      onBytes: (count) => (seen.moved += count),
      signal: new AbortController().signal,
    });
    return seen;
  };

  it('counts the transferred bytes', async () => {
    const seen = metered(5);
    const chunks: Uint8Array[] = [];
    for await (const chunk of seen.meter.chunks(source('he', 'llo'))) chunks.push(chunk);
    expect(Buffer.concat(chunks).toString()).toBe('hello');
    expect(seen.moved).toBe(5);
  });

  it.each([
    [4, 'he', 'llo'],
    [6, 'he', 'llo'],
  ])('refuses a source that does not have its declared %i bytes', async (sizeBytes, ...texts) => {
    const reading = async (): Promise<void> => {
      for await (const chunk of metered(sizeBytes).meter.chunks(source(...texts)))
        expect(chunk.length).toBeGreaterThan(0);
    };
    await expect(reading()).rejects.toThrow(/The source (returned more|ended after)/);
  });

  it('does not count the bytes of a failed attempt', async () => {
    const seen = metered(5);
    const chunks = seen.meter.chunks(source('he', 'llo'));
    expect((await chunks.next()).done).toBe(false);
    seen.meter.undo();
    expect(seen.moved).toBe(0);
    expect((await chunks.next()).done).toBe(true);
    expect(seen.moved).toBe(0);
  });
});
