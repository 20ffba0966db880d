import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { expect, it } from 'vitest';
import { listen } from '../../../src/shared/net/listener.js';
import { one } from '../../support/fixtures/test-certificates.js';

it.each(['HTTP', 'HTTPS'])(
  'the listener serves a request whose URL contains unencoded UTF-8 over %s, and keeps the connection open',
  async (scheme) => {
    const listener = await listen({
      address: { host: '127.0.0.1', port: 0 },
      certificate: scheme === 'HTTPS' ? { cert: Buffer.from(one.cert), key: Buffer.from(one.key) } : undefined,
      handler: (request, response) => void text(request).then((body) => response.end(`${request.url} ${body.length}`)),
    });
    const address = { host: '127.0.0.1', port: listener.port };
    const socket = scheme === 'HTTPS' ? connectTls({ ...address, rejectUnauthorized: false }) : connect(address);
    const exchange = async (target: string, body = ''): Promise<string> => {
      socket.write(`PUT ${target} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      return String((await once(socket, 'data'))[0]);
    };
    for (let round = 0; round < 12; round++) {
      const size = round % 3 === 0 ? 1_000_000 : round;
      expect(await exchange('/b/é?p=日', 'x'.repeat(size))).toContain(`\r\n/b/%C3%A9?p=%E6%97%A5 ${size}`);
      expect(await exchange('/b/plain')).toContain('\r\n/b/plain 0');
    }
    expect(await exchange('/b/é\u0001')).toContain('400 Bad Request');
    socket.destroy();
    await listener.close(1000);
  },
);
