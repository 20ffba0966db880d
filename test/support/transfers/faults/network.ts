/** Connections that break, stall or corrupt data, and requests that fail. */
import { setTimeout as sleep } from 'node:timers/promises';
import { copies, hasRemoteSource, hasRemoteTarget, isLarge, receives, sends } from '../case.js';
import type { Fault, Layout, Operation, Size } from '../case.js';
import type { Exchange, Kind } from '../proxy.js';
import { anywhere, errorResponse, isCommit, isUpload } from './moments.js';

const usesServer = ({ command, route }: Operation): boolean => route !== 'local' && command !== 'watch';
const writesObjects = (operation: Operation): boolean => hasRemoteTarget(operation) && operation.command !== 'watch';
const removesObjects = (operation: Operation): boolean =>
  hasRemoteSource(operation) && (operation.command === 'mv' || operation.command === 'rm');
const isRemoval = ({ kind }: Exchange): boolean => kind === 'delete' || kind === 'bulk-delete';

/** Large objects take another path only if their content passes through the command. */
const bothSizes = (operation: Operation): Size[] =>
  receives(operation) || sends(operation) ? ['mixed', 'large'] : ['mixed'];

const TRANSIENT = [
  errorResponse(500, 'InternalError'),
  errorResponse(503, 'SlowDown'),
  { status: 502, body: '<html><body>Bad Gateway</body></html>' },
  'reset',
] as const;

/** Only a digest reveals corruption, so the object has one, and the command reads all of it. */
function corruptDownload(layout: Layout, sizes: readonly Size[]): Fault {
  return {
    name: `a download is corrupted (${layout})`,
    sizes: (operation) => receives(operation) && sizes,
    options: () => ({ layout, isPartial: false }),
    // `cat` has printed the corrupted bytes by the time it can know.
    mustSucceed: copies,
    arm: (scene) => {
      // A command may discard the response for a whole object, and request ranges instead.
      scene.rules.push(
        (exchange) =>
          exchange.kind === 'get' &&
          scene.isFirst(`${exchange.key} ${'range' in exchange.headers}`) && {
            responseBody: { at: anywhere(scene, exchange), damage: 'flip' },
          },
      );
    },
  };
}

/** Longer than the retries of a single request. */
const OUTAGE_MS = 7000;

/** An outage that begins at a request for an object, once the server has responded to another request. */
function outage(name: string, isRefusing: boolean): Fault {
  return {
    name,
    isMinor: !isRefusing,
    restartsProxy: isRefusing,
    sizes: (operation) => usesServer(operation) && operation.command !== 'head' && ['mixed'],
    options: () => ({ isRecursive: true, isPartial: true }),
    mustSucceed: true,
    arm: (scene) => {
      const proxy = scene.proxies.at(-1)!;
      let endMs: number | undefined;
      scene.rules.push((exchange) => {
        const isReached = proxy.log.some((line) => line.includes(' -> '));
        const isData = exchange.kind === 'get' || isUpload(exchange) || isCommit(exchange) || isRemoval(exchange);
        if (endMs === undefined && isReached && isData) {
          endMs = performance.now() + OUTAGE_MS;
          if (isRefusing) void proxy.restart(OUTAGE_MS);
        }
        return (
          performance.now() < (endMs ?? 0) && {
            respond: isRefusing ? 'reset' : errorResponse(503, 'ServiceUnavailable'),
          }
        );
      });
    },
  };
}

function denied(kinds: readonly Kind[], name: string, sizes: Fault['sizes']): Fault {
  return {
    name: `${name} is denied`,
    sizes,
    mustSucceed: false,
    arm: (scene) => {
      // A repetition would fail too, so there is nothing to resume.
      scene.mayResume = false;
      scene.rules.push(
        ({ kind, query, headers }) =>
          kinds.includes(kind) &&
          // The first part of a large object succeeds.
          !(isLarge(scene.spec) && (query['partNumber'] === '1' || headers['range']?.startsWith('bytes=0-'))) && {
            respond: errorResponse(403, 'AccessDenied'),
          },
      );
    },
  };
}

export const NETWORK_FAULTS: readonly Fault[] = [
  {
    name: 'every request fails once',
    largeInCi: 'upload',
    sizes: (operation) =>
      (usesServer(operation) || ['upload', 'download'].includes(operation.route)) && bothSizes(operation),
    mustSucceed: true,
    arm: (scene) => {
      scene.rules.push(({ id }) => scene.isFirst(id) && { respond: scene.random.fork(id).pick(TRANSIENT) });
    },
  },
  outage('the server restarts', true),
  outage('the server is unavailable for some seconds', false),
  {
    name: 'every request for an object is throttled once',
    sizes: (operation) => copies(operation) && ['upload', 'download'].includes(operation.route) && ['many'],
    options: () => ({ isRecursive: true, layout: 'single', flags: [] }),
    mustSucceed: true,
    arm: (scene) => {
      // The body is too long to arrive with the headers, so a client has to read it or close the connection.
      const { status, body } = errorResponse(503, 'SlowDown');
      const respond = { status, body: body + ' '.repeat(200_000) };
      scene.rules.push(({ key }) => key !== '' && scene.isFirst(key) && { respond });
    },
  },
  {
    name: 'the response to every write is lost once',
    largeInCi: 'upload',
    sizes: (operation) => (writesObjects(operation) || removesObjects(operation)) && bothSizes(operation),
    options: (cell, random) =>
      copies(cell) && random.chance(0.4) ? { flags: ['--no-overwrite'], hasOldTarget: false } : {},
    mustSucceed: true,
    arm: (scene) => {
      // The response to CreateMultipartUpload is never dropped, because the client would then never learn the upload
      // ID.
      scene.rules.push(
        (exchange) =>
          (isUpload(exchange) || isCommit(exchange) || isRemoval(exchange)) &&
          scene.isFirst(exchange.id) && { losesResponse: true },
      );
    },
  },
  {
    name: 'a write fails after status 200',
    largeInCi: 'upload',
    sizes: (operation) =>
      writesObjects(operation) &&
      operation.route !== 'relay' &&
      (operation.route === 'server-copy' ? ['mixed'] : ['large']),
    mustSucceed: true,
    arm: (scene) => {
      scene.rules.push(
        ({ kind, id }) =>
          (kind === 'copy' || kind === 'complete') &&
          scene.isFirst(id) && { respond: errorResponse(200, 'InternalError') },
      );
    },
  },
  {
    name: 'a download is cut twice',
    largeInCi: 'download',
    sizes: (operation) =>
      (receives(operation) || (usesServer(operation) && operation.command === 'head')) && bothSizes(operation),
    mustSucceed: true,
    arm: (scene) => {
      scene.rules.push(
        (exchange) =>
          exchange.kind === 'get' &&
          scene.count(exchange.key) <= 2 && { responseBody: { at: anywhere(scene, exchange), damage: 'cut' } },
      );
    },
  },
  {
    name: 'an upload is cut',
    largeInCi: 'relay',
    sizes: (operation) => sends(operation) && ['mixed', 'large'],
    mustSucceed: true,
    arm: (scene) => {
      scene.rules.push(
        (exchange) =>
          isUpload(exchange) &&
          scene.isFirst(exchange.id) && { requestBody: { at: anywhere(scene, exchange), damage: 'cut' } },
      );
    },
  },
  {
    name: 'a body stalls',
    isMinor: true,
    sizes: (operation) => (receives(operation) || sends(operation)) && operation.route !== 'relay' && ['medium'],
    mustSucceed: true,
    arm: (scene) => {
      scene.rules.push((exchange) => {
        const body = { at: anywhere(scene, exchange), pause: () => sleep(600) };
        if (exchange.kind === 'get' && scene.isFirst('get')) return { responseBody: body };
        return isUpload(exchange) && scene.isFirst('put') && { requestBody: body };
      });
    },
  },
  { ...corruptDownload('single', ['tiny', 'medium', 'large']), largeInCi: 'download' },
  { ...corruptDownload('equal-parts', ['large']), largeInCi: 'relay' },
  corruptDownload('checksum', ['medium']),
  {
    // Without TLS, `mv` reads an object that has no digest twice.
    ...corruptDownload('encrypted', []),
    sizes: (operation) => receives(operation) && operation.command === 'mv' && ['mixed'],
    options: () => ({ layout: 'encrypted', isTls: false }),
    mustSucceed: false,
  },
  {
    // The same damage each time would look like an ETag that is not an MD5, so each read has another.
    name: 'every download is corrupted',
    sizes: (operation) => receives(operation) && copies(operation) && ['mixed'],
    options: () => ({ layout: 'single' }),
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push(({ kind, key }) => {
        const offset = scene.count(key);
        return kind === 'get' && { responseBody: { at: (length) => offset % length, damage: 'flip' } };
      });
    },
  },
  {
    name: 'an upload is corrupted',
    largeInCi: 'upload',
    sizes: (operation) => sends(operation) && ['tiny', 'medium', 'large'],
    options: () => ({ isTls: true, flags: [] }),
    mustSucceed: false,
    arm: (scene) => {
      // A client that streams a body learns of the damage from the ETag, and can only replace that version.
      scene.exempt.add('noncurrent versions');
      scene.rules.push(
        (exchange) =>
          isUpload(exchange) &&
          scene.isFirst(exchange.key) && { requestBody: { at: anywhere(scene, exchange), damage: 'flip' } },
      );
    },
  },
  denied(
    ['get'],
    'reading',
    (operation) =>
      receives(operation) && (operation.route === 'download' && copies(operation) ? ['mixed', 'large'] : ['mixed']),
  ),
  {
    ...denied(
      ['put', 'part', 'copy'],
      'writing',
      (operation) => writesObjects(operation) && (operation.route === 'upload' ? ['mixed', 'large'] : ['mixed']),
    ),
    largeInCi: 'upload',
  },
  denied(
    ['delete', 'bulk-delete'],
    'deleting',
    (operation) => removesObjects(operation) && operation.route === 'download' && ['mixed'],
  ),
  {
    name: 'the service lacks DeleteObjects',
    sizes: ({ command, route }) =>
      ((command === 'rm' && route === 'download') || (command === 'mirror' && route === 'upload')) && ['mixed'],
    options: () => ({ isRecursive: true, isRemoving: true }),
    mustSucceed: true,
    arm: (scene) => {
      scene.rules.push(({ kind }) => kind === 'bulk-delete' && { respond: errorResponse(501, 'NotImplemented') });
    },
  },
];
