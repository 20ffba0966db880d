/**
 * SFTP operations and website requests, with the permissions that docs/guides/sftp.md and docs/guides/websites.md
 * state.
 */
import { expect } from 'vitest';

import type { Need } from '../policy/oracle.js';
import { rawRequest } from '../../clients/requester.js';
import { Session } from '../../servers/sftp-fixture.js';
import { keysOf, ROOT, type AccessServer } from '../../servers/access-fixture.js';
import { need, tagOf, type Call, type Route, type StoredObject } from './routes.js';

/** Sessions stay open while the policies change. */
const sessions = new WeakMap<AccessServer, Map<string, Session>>();

async function sftp(
  server: AccessServer,
  requester: string,
  ...request: Parameters<Session['status']>
): Promise<boolean> {
  const open = sessions.get(server) ?? new Map<string, Session>();
  const session = open.get(requester) ?? (await Session.open(server, keysOf(requester)));
  sessions.set(server, open.set(requester, session));
  const status = await session.status(...request);
  expect(['ok', 'denied'], JSON.stringify(request)).toContain(status);
  return status === 'ok';
}

const pathOf = ({ bucket, key }: StoredObject): string => `/${bucket}/${key}`;
const beside = (object: StoredObject, suffix: string): StoredObject => ({ ...object, key: object.key + suffix });
const reading = (object: StoredObject): Need => need('GetObject', object, tagOf(object));
const listing = ({ bucket }: StoredObject, prefix: string): Need =>
  need('ListBucket', { bucket, key: '' }, { 's3:prefix': [prefix] });

const route = (name: string, needs: (object: StoredObject) => Need[], send: NonNullable<Call['send']>): Route => [
  name,
  (object) => ({ method: name, target: pathOf(object), needs: needs(object), send }),
];

export const SFTP_ROUTES: readonly Route[] = [
  route(
    'SFTP download',
    (object) => [reading(object)],
    (server, who, object) => sftp(server, who, 'readFile', pathOf(object)),
  ),
  route(
    'SFTP upload',
    (object) => [need('PutObject', object)],
    (server, who, object) => sftp(server, who, 'writeFile', pathOf(object), 'content'),
  ),
  route(
    'SFTP remove',
    (object) => [need('DeleteObject', object)],
    (server, who, object) => sftp(server, who, 'unlink', pathOf(object)),
  ),
  route(
    'SFTP list',
    (object) => [listing(object, 'ada/')],
    (server, who, { bucket }) => sftp(server, who, 'readdir', `/${bucket}/ada`),
  ),
  route(
    'SFTP mkdir',
    (object) => [need('PutObject', beside(object, '.d/'))],
    (server, who, object) => sftp(server, who, 'mkdir', `${pathOf(object)}.d`),
  ),
  route(
    'SFTP rmdir',
    (object) => [listing(object, `${object.key}.d/`), need('DeleteObject', beside(object, '.d/'))],
    async (server, who, object) => {
      await server.status(ROOT, 'PUT', `${pathOf(object)}.d/`);
      return sftp(server, who, 'rmdir', `${pathOf(object)}.d`);
    },
  ),
  route(
    'SFTP rename',
    (object) => [reading(object), need('DeleteObject', object), need('PutObject', beside(object, '.new'))],
    async (server, who, object) => {
      const paths = [pathOf(object), `${pathOf(object)}.new`] as const;
      const isAllowed = await sftp(server, who, 'rename', ...paths);
      expect(await Promise.all(paths.map((path) => server.status(ROOT, 'HEAD', path)))).toEqual(
        isAllowed ? [404, 200] : [200, 404],
      );
      if (isAllowed) await server.status(ROOT, 'DELETE', paths[1]);
      return isAllowed;
    },
  ),
];

/** The object is the index and the error document of its site. Any response but a generated error page reveals it. */
const website = (name: string, target: (key: string) => string): Route =>
  route(
    `website ${name}`,
    (object) => [reading(object)],
    async (server, _, { bucket, key }) => {
      const error = name === 'error document' ? `<ErrorDocument><Key>${key}</Key></ErrorDocument>` : '';
      const body = `<WebsiteConfiguration><IndexDocument><Suffix>${key.split('/').at(-1)}</Suffix></IndexDocument>${error}</WebsiteConfiguration>`;
      expect(await server.status(ROOT, 'PUT', `/${bucket}?website`, { body })).toBe(200);
      const response = await rawRequest(server.websitePort, {
        method: 'GET',
        target: `/${target(key)}`,
        headers: { host: `${bucket}.localhost` },
      });
      expect(response.status).toBeLessThan(500);
      return !response.body.includes('RequestId');
    },
  );

export const WEBSITE_ROUTES: readonly Route[] = [
  website('page', (key) => key),
  website('index document', (key) => key.replace(/[^/]+$/, '')),
  website('directory redirect', (key) => key.replace(/\/?[^/]+$/, '')),
  website('error document', () => 'missing'),
];
