import { describe, expect, it } from 'vitest';
import { openDocument, parseKmsKeys, sealOf } from '../../../src/engine/content/index.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';

/** `config/iam/format.json` as a MinIO of 2025 sealed it with this key. */
const SEALED = Buffer.from(
  'AbsAAAB7ImtleWlkIjoicmlwdW5lLWtleSIsImttc2tleSI6ImppbldwdHRDTVNTc1EvVDJpMHNjWjNGaVBHYkxYUlRjRGVaTDZ0UUF3UGtuSXl2L1IrVk5uVlk1czFXZnJFTlVkUXIxdzk1SkE3bnlpMDV5NlBqcFdoempZTXFOR21MNTBTdUFhQT09IiwiYWxnb3JpdGhtIjoiQUVTLTI1Ni1HQ00iLCJub25jZSI6IlFPVjYxdnZjc0hFPSJ9EvmtoLot+TDtJmfl40cNAG3MIp1y4v5rEs7DTig=',
  'base64',
);
const PATH = 'config/iam/format.json';
const kms = parseKmsKeys({ secret: 'ripune-key:AL6sGz1AEh+A4Ui3Y9QJNI4wDmQbpmRVHFVOS2oX1cs=' });
const plain = Buffer.from('{"version":1}');

describe('system documents', () => {
  it('decrypt with the KMS key that encrypted them, under their own path', async () => {
    expect(sealOf(SEALED)).toBe('kms');
    expect(await openDocument(SEALED, PATH, { kms })).toEqual(plain);
    expect(await openDocument(SEALED, 'config/other.json', { kms })).toBeUndefined();
    expect(await openDocument(SEALED, PATH, {})).toBeUndefined();
  });

  it('decrypt with the root credentials, and are read as is if unencrypted', async () => {
    const sealed = await sealPayload('admin:admin123', plain, { salt: new Uint8Array(32).fill(0xee) });
    expect(sealOf(sealed)).toBe('root credential');
    expect(await openDocument(sealed, PATH, { rootCredential: 'admin:admin123' })).toEqual(plain);
    expect(await openDocument(sealed, PATH, { rootCredential: 'admin:other123' })).toBeUndefined();
    expect(await openDocument(plain, PATH, {})).toEqual(plain);
  });
});
