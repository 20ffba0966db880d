import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { listen } from '../../src/net/listener.js';

it('serves requests with unencoded UTF-8 in the target, and keeps their connection', async () => {
  const listener = await listen({
    address: { host: '127.0.0.1', port: 0 },
    handler: (request, response) => void text(request).then((body) => response.end(`${request.url} ${body.length}`)),
  });
  const socket = connect(listener.port, '127.0.0.1').setEncoding('utf8');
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
});
