/** Proxies and services whose responses are valid HTTP, but incomplete or not what was requested. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { copies, hasRemoteSource, isLarge, receives, sends, type Fault, type Operation, type Size } from '../case.js';
import type { Interference, Message, Rule } from '../proxy.js';
import type { Scene } from '../scene.js';
import { anywhere } from './moments.js';

const dropLength = ({ headers }: Message): void => void delete headers['content-length'];

/** The first read of each object is cut, so that the command asks for a range. */
const cutOnce =
  (scene: Scene): Rule =>
  (exchange) =>
    exchange.kind === 'get' &&
    scene.isFirst(`cut ${exchange.key}`) && { responseBody: { at: (length) => length >> 1, damage: 'cut' } };

const readsObjects = (operation: Operation): boolean =>
  hasRemoteSource(operation) && (copies(operation) || operation.command === 'cat');

/** Without an ETag, a client cannot notice corruption or every change, so these faults are not combined with those. */
function withoutHeader(name: string, sizes: Fault['sizes']): Fault {
  return {
    name: `responses lack ${name}`,
    sizes,
    // A named source is described by the headers of HEAD, and not by a listing.
    options: ({ size }, random) => ({ isRecursive: size !== 'medium' && random.chance(0.5) }),
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push(() => ({ editResponse: ({ headers }) => delete headers[name.toLowerCase()] }));
    },
  };
}

/** A range that is wrong can only be noticed from the status and Content-Range if the object has no digest. */
function wrongRange(name: string, interference: Interference, sizes: readonly Size[]): Fault {
  return {
    name,
    sizes: (operation) => receives(operation) && (operation.route === 'relay' ? sizes.slice(-1) : sizes),
    options: () => ({ layout: 'encrypted', isPartial: true }),
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push(({ kind, headers }) => kind === 'get' && 'range' in headers && interference);
      if (copies(scene.spec) && !isLarge(scene.spec)) scene.rules.push(cutOnce(scene));
    },
  };
}

export const RESPONSE_FAULTS: readonly Fault[] = [
  withoutHeader(
    'Content-Length',
    (operation) =>
      readsObjects(operation) && (receives(operation) && copies(operation) ? ['medium', 'mixed'] : ['medium']),
  ),
  {
    ...withoutHeader('ETag', (operation) => (readsObjects(operation) || sends(operation)) && ['mixed']),
    isMinor: true,
  },
  { ...withoutHeader('Last-Modified', (operation) => receives(operation) && ['medium']), isMinor: true },
  {
    ...wrongRange('Range is ignored', { editRequest: (_, headers) => delete headers['range'] }, ['medium', 'large']),
    largeInCi: 'download',
  },
  wrongRange(
    'a range starts earlier than requested',
    {
      editRequest: (_, headers) => {
        const [, first, last] = /^bytes=([1-9]\d*)-(\d*)$/.exec(headers['range']!) ?? [];
        if (first !== undefined) headers['range'] = `bytes=${Number(first) - 1}-${last ? Number(last) - 1 : ''}`;
      },
    },
    ['medium'],
  ),
  {
    name: 'a download without Content-Length ends early',
    largeInCi: 'download',
    // `cat` need not know the size in advance, so its object has a digest.
    sizes: (operation) => receives(operation) && (copies(operation) ? ['mixed', 'large'] : ['mixed']),
    options: (cell) => ({ layout: copies(cell) ? 'encrypted' : 'single', isPartial: false }),
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push(
        (exchange) =>
          exchange.kind === 'get' &&
          scene.isFirst(exchange.key) && {
            editResponse: dropLength,
            responseBody: { at: anywhere(scene, exchange), damage: 'end' },
          },
      );
    },
  },
  {
    name: 'a download is shorter than the object, with a matching Content-Length',
    sizes: (operation) => receives(operation) && ['mixed'],
    options: (cell) => ({ layout: copies(cell) ? 'encrypted' : 'single', isPartial: false }),
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push(
        ({ kind, key }) => kind === 'get' && scene.isFirst(key) && { replaceBody: (body) => body.subarray(0, -7) },
      );
    },
  },
  {
    name: 'the proxy compresses objects',
    sizes: (operation) => receives(operation) && ['mixed'],
    options: (_, random) => ({ layout: random.pick(['single', 'encrypted']) }),
    mustSucceed: false,
    arm: (scene) => {
      // As nginx does, but whatever the request accepts.
      const replaceBody = (body: Buffer, { headers }: Message): Buffer => {
        Object.assign(headers, { 'content-encoding': 'gzip', etag: `W/${headers['etag']}` });
        return gzipSync(body, { level: 0 });
      };
      scene.rules.push(({ kind }) => kind === 'get' && { replaceBody, editResponse: dropLength });
    },
  },
  {
    name: 'the proxy decompresses objects for clients without Accept-Encoding',
    sizes: (operation) => receives(operation) && ['mixed'],
    options: () => ({ layout: 'gzip', isPartial: false }),
    mustSucceed: true,
    arm: (scene) => {
      // As Go's HTTP client does, and thus Caddy.
      const replaceBody = (body: Buffer, { headers }: Message): Buffer => {
        delete headers['content-encoding'];
        return gunzipSync(body);
      };
      scene.hasStruck = true;
      scene.rules.push(
        ({ kind, headers }) =>
          kind === 'get' &&
          !('accept-encoding' in headers || 'range' in headers) && { replaceBody, editResponse: dropLength },
      );
    },
  },
];
