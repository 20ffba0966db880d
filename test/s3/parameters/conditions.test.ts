import { expect, it, onTestFinished } from 'vitest';
import { openDoor } from '../api-fixture.js';
import { request } from '../requester.js';

it.each(['x-amz-if-match-last-modified-time', 'x-amz-if-match-size'])(
  'keeps an object if %s of a deletion is invalid',
  async (name) => {
    const door = await openDoor();
    onTestFinished(() => door.close());
    await door.store.makeBucket('photos', {});
    const target = '/photos/cat';
    await request(door.port, { method: 'PUT', target, body: 'meow' });
    const deletion = await request(door.port, { method: 'DELETE', target, headers: { [name]: 'yesterday' } });
    expect(deletion.code).toBe('PreconditionFailed');
    expect((await request(door.port, { method: 'GET', target })).body).toBe('meow');
  },
);
