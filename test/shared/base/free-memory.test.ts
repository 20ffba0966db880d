import { describe, expect, it } from 'vitest';
import { freeMemory } from '../../../src/shared/base/index.js';

describe('freeMemory', () => {
  it('detaches a buffer that owns its memory', () => {
    const bytes = new Uint8Array(64 * 1024);
    freeMemory(bytes);
    expect(bytes.buffer.byteLength).toBe(0);
    freeMemory(bytes);
    expect(bytes.length).toBe(0);
  });

  it('releases the memory immediately, without garbage collection', () => {
    const before = process.memoryUsage().arrayBuffers;
    for (let i = 0; i < 64; i++) freeMemory(new Uint8Array(1024 * 1024));
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(8 * 1024 * 1024);
  });

  it('ignores views of a larger buffer, and shared memory', () => {
    const pooled = Buffer.from('pooled');
    freeMemory(pooled);
    expect(pooled.toString()).toBe('pooled');
    const shared = new Uint8Array(new SharedArrayBuffer(16)).fill(7);
    freeMemory(shared);
    expect(shared).toEqual(new Uint8Array(16).fill(7));
  });
});
