import { createHmac } from 'node:crypto';

/** The key of AWS Signature Version 4 for one day (`yyyymmdd`), region and service. It costs four HMACs: cache it. */
export function deriveSigningKey(secretKey: string, day: string, region: string, service = 's3'): Buffer {
  return [day, region, service, 'aws4_request'].reduce<Buffer>(
    (key, text) => createHmac('sha256', key).update(text).digest(),
    Buffer.from(`AWS4${secretKey}`),
  );
}
