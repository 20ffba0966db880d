import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';

import { connections, listen } from '../../../src/shared/net/index.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { until } from '../../support/wait.js';

it.each(['http', 'https'])(
  'at its connection limit, the listener closes idle %s connections, but not those of running requests, other nodes or health probes',
  async (scheme) => {
    const held: ServerResponse[] = [];
    const listener = await listen({
      address: { host: '127.0.0.1', port: 0 },
      certificate: scheme === 'https' ? { cert: Buffer.from(one.cert), key: Buffer.from(one.key) } : undefined,
      handler: ({ url }, response) => (url === '/held' ? held.push(response) : response.end('ok')),
      upgrades: { isForPeers: () => true, upgrade: (_, socket) => socket.on('error', () => undefined).write('ok') },
    });
    const { limits } = connections;
    onTestFinished(() => {
      connections.limits = limits;
      return listener.close(0);
    });
    const address = { host: '127.0.0.1', port: listener.port };
    const open = (path: string, headers = ''): Socket => {
      const socket = scheme === 'https' ? connectTls({ ...address, rejectUnauthorized: false }) : connect(address);
      socket.on('error', () => undefined).write(`GET ${path} HTTP/1.1\r\nHost: x\r\n${headers}\r\n`);
      return socket;
    };
    const served = async (path: string, headers?: string): Promise<Socket> => {
      const socket = open(path, headers);
      await once(socket, 'data');
      return socket;
    };
    const kept = [await served('/minio/health/live'), await served('/', 'Connection: upgrade\r\nUpgrade: peer\r\n')];
    const busy = open('/held');
    await until(() => held.length === 1);
    const silent = connect(address).resume();
    await once(silent, 'connect');
    const used = await served('/');

    connections.limits = { busyMax: 1, openMax: 1 };
    await served('/');
    await until(() => silent.destroyed && used.destroyed);
    expect(connections.isOverloaded).toBe(true);
    held[0]?.end();
    await once(busy, 'data');
    expect(kept.map(({ destroyed }) => destroyed)).toEqual([false, false]);
  },
);
