import { expect, it, onTestFinished } from 'vitest';
import { openApi } from '../../../support/servers/api-fixture.js';
import { request } from '../../../support/clients/requester.js';

it.each(['x-amz-if-match-last-modified-time', 'x-amz-if-match-size'])(
  'a DELETE fails with PreconditionFailed and keeps the object if its header %s cannot be parsed',
  async (name) => {
    const api = await openApi();
    onTestFinished(() => api.close());
    await api.store.makeBucket('photos', {});
    const target = '/photos/cat';
    await request(api.port, { method: 'PUT', target, body: 'meow' });
    const deletion = await request(api.port, { method: 'DELETE', target, headers: { [name]: 'yesterday' } });
    expect(deletion.code).toBe('PreconditionFailed');
    expect((await request(api.port, { method: 'GET', target })).body).toBe('meow');
  },
);
