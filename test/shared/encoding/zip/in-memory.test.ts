import { deflateRawSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { readZip, writeZip } from '../../../../src/shared/encoding/index.js';

const entries = [
  { name: 'drive1/.minio.sys/format.json', bytes: Buffer.from('{"version":"1"}') },
  { name: 'empty', bytes: Buffer.alloc(0) },
  { name: 'ä/ü', bytes: Buffer.from([0, 1, 2]) },
];

describe('a zip archive', () => {
  it('round-trips its files', async () => {
    expect(await readZip(writeZip(entries))).toEqual(entries);
  });

  it('may hold deflated entries, as other servers write them', async () => {
    const plain = Buffer.from('x'.repeat(1000));
    const archive = writeZip([{ name: 'a', bytes: plain }]);
    const packed = deflateRawSync(plain);
    const start = 30 + 1;
    const central = archive.subarray(start + plain.length);
    const deflated = Buffer.concat([archive.subarray(0, start), packed, central]);
    for (const at of [8, start + packed.length + 10]) deflated.writeUInt16LE(8, at);
    for (const at of [18, start + packed.length + 20]) deflated.writeUInt32LE(packed.length, at);
    deflated.writeUInt32LE(start + packed.length, deflated.length - 22 + 16);
    expect(await readZip(deflated)).toEqual([{ name: 'a', bytes: plain }]);
  });

  it('is refused if damaged or not an archive', async () => {
    const archive = writeZip(entries);
    const flipped = Buffer.from(archive);
    flipped[65]! ^= 1;
    await expect(readZip(flipped)).rejects.toThrow('drive1/.minio.sys/format.json is damaged');
    await expect(readZip(Buffer.from('no zip'))).rejects.toThrow('not a zip archive');
    await expect(readZip(archive.subarray(archive.length - 22))).rejects.toThrow('damaged');
  });

  it('may hold more entries than its end record can count', { tags: ['long'] }, async () => {
    const many = Array.from({ length: 70_000 }, (_, index) => ({ name: `${index}`, bytes: Buffer.of(index % 256) }));
    const read = await readZip(writeZip(many));
    expect([read.length, read.at(-1)]).toEqual([many.length, many.at(-1)]);
  });

  it('is refused if its entries overlap, as in a zip bomb', async () => {
    const archive = writeZip([{ name: 'a', bytes: Buffer.alloc(64 * 1024 * 1024) }]);
    const end = archive.subarray(-22);
    const central = archive.subarray(end.readUInt32LE(16), -22);
    const bomb = Buffer.concat([archive.subarray(0, -22), ...Array.from({ length: 99 }, () => central), end]);
    bomb.writeUInt16LE(100, bomb.length - 12);
    bomb.writeUInt32LE(100 * central.length, bomb.length - 10);
    await expect(readZip(bomb)).rejects.toThrow('too large');
  });
});
