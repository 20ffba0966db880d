import { expect, it } from 'vitest';
import { answer, withServer } from './fake-server.js';

it('frees the connection of a refused HEAD', async () => {
  await withServer([answer(404)], async (s3, requests) => {
    for (let index = 0; index < 300; index++)
      await expect(s3.head('bucket', 'missing')).rejects.toMatchObject({ code: 'NoSuchKey' });
    expect(requests).toHaveLength(300);
  });
});
