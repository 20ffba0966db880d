import { expect, it } from 'vitest';

import type { TraceLine } from '../../../../src/shared/client/index.js';
import { sampleClients } from '../../../../src/cli/operations/cluster/client-load.js';

it('the request and byte rates of each access key are estimated from a sample of the trace, for V4, V2, presigned and anonymous requests', async () => {
  const requests = [
    { headers: { Authorization: ['AWS4-HMAC-SHA256 Credential=four/20260101/us-east-1/s3/aws4_request'] } },
    { headers: { Authorization: ['AWS two:c2ln'] } },
    { rawquery: 'X-Amz-Credential=link%2F20260101' },
    {},
  ];
  let nowMs = 0;
  async function* trace(): AsyncGenerator<TraceLine, void> {
    for (;;) {
      const index = await Promise.resolve(nowMs++ % requests.length);
      yield {
        funcname: 's3.GetObject',
        http: { request: requests[index], stats: { outputbytes: index } },
      } as unknown as TraceLine;
    }
  }
  const clients = await sampleClients({ trace }, new AbortController().signal, () => nowMs);
  expect(clients.map((one) => `${one.user} ${one.requestsPerSecond} ${one.bytesPerSecond}`)).toEqual([
    ' 250 750',
    'link 250 500',
    'two 250 250',
    'four 250 0',
  ]);
});
