/** What the digests that release 0.5 has recorded tell about a new file. */
import { hash } from 'node:crypto';
import { expect, it } from 'vitest';
import { unordered } from '../../../src/shared/provision/documents.js';
import { fileDigest, NOTHING_DECLARED, recordedFile, recordedSecrets } from '../../../src/shared/provision/index.js';
import type { Declared, OldRecord, ServerState } from '../../../src/shared/provision/index.js';

type Users = Record<string, { secretKey: string; policies: string[] }>;
const fileOf = (users: Users): Declared => ({ ...NOTHING_DECLARED, users: new Map(Object.entries(users)) });
const digestOf = (value: string): string => hash('sha256', unordered(value), 'base64url').slice(0, 22);
const recordOf = (...files: Users[]): OldRecord => ({
  files: files.map((users) => fileDigest(fileOf(users))),
  entries: Object.fromEntries(
    files
      .flatMap((users) => Object.entries(users))
      .map(([name, { secretKey, policies }]) => [
        `users/${name}`,
        { secretKey: [digestOf(secretKey)], policies: policies.map(digestOf) },
      ]),
  ),
});
const user = (secretKey: string, ...policies: string[]): Users[string] => ({ secretKey, policies });
const RECORD = recordOf({ ann: user('first'), bob: user('bob') }, { ann: user('second'), bob: user('bob') });

it.each<[string, Users]>([
  ['adds a user', { ann: user('first'), bob: user('bob'), cat: user('cat') }],
  ['deletes a user', { ann: user('first') }],
  ['changes a list', { ann: user('first', 'readonly'), bob: user('bob') }],
])('recognizes a replaced secret key in a copy of an earlier file that %s', (_, users) => {
  expect([...recordedSecrets(RECORD, fileOf(users))]).toEqual(['ann', 'bob'].filter((name) => name in users));
});

it('does not take a new secret key for a recorded one', () => {
  expect([...recordedSecrets(RECORD, fileOf({ ann: user('third'), bob: user('bob') }))]).toEqual(['bob']);
});

it('counts a grant of the previous start as known, after a node of release 0.5 has recorded another file', () => {
  const own = fileOf({ ann: user('second', 'readwrite'), cat: user('cat', 'readonly') });
  const previous = recordedFile(RECORD, own, own, NOTHING_DECLARED as unknown as ServerState);
  expect(Object.fromEntries(previous.users)).toMatchObject({
    ann: { policies: ['readwrite'] },
    cat: { policies: ['readonly'] },
  });
});
