// @module-tag system
import { createServer, type AddressInfo } from 'node:net';
import { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { change, describeEventTarget, openTargets, testConnection } from '../../support/contracts/event-target.js';
import { ipOnly, nameOnly, one } from '../../support/fixtures/test-certificates.js';
import { Nsqd } from '../../support/services/nsqd.js';

function responseFrame(text: string): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(4 + text.length);
  return Buffer.concat([header, Buffer.from(text)]);
}

/** Connects to a server that implements only nsqd's upgrade to TLS. */
async function tryUpgrade({ cert, key }: typeof one): Promise<void> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      // The end of the IDENTIFY command.
      if (!bytes.toString().endsWith('}')) return;
      socket.removeAllListeners('data').write(responseFrame('{"tls_v1":true}'));
      const secure = new TLSSocket(socket, { isServer: true, cert, key });
      secure.on('error', () => undefined).resume();
      secure.on('secure', () => secure.write(responseFrame('OK')));
    });
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await testConnection('nsq', { nsqd_address: `127.0.0.1:${port}`, topic: 'events', tls: 'on' }, [cert]);
}

it('an NSQ target verifies the TLS certificate against an IP address', async () => {
  await tryUpgrade(ipOnly);
  await expect(tryUpgrade(nameOnly)).rejects.toThrow(/certificate is for another host/);
});

describe.runIf(Nsqd.isThere)('nsq', () => {
  let server: Nsqd;
  beforeAll(async () => {
    server = await Nsqd.start();
  });
  afterAll(() => server[Symbol.asyncDispose]());

  it('reports invalid settings', async () => {
    const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
      [{ nsqd_address: '127.0.0.1:1' }, /^cannot connect to 127.0.0.1:1: connection refused/],
      [{ nsqd_address: `127.0.0.1:${server.webPort}` }, /not nsqd: correct `nsqd_address`/],
      [{ topic: 'a b' }, /correct `topic`/],
      [{ tls: 'on' }, /TLS is not enabled on nsqd: set `tls` to off/],
    ];
    for (const [changes, reason] of wrong)
      await expect(testConnection('nsq', { ...server.settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(
        reason,
      );
  });

  it('verifies the TLS certificate', async () => {
    await using other = await Nsqd.start(true);
    const settings = { ...other.settings, tls: 'on' };
    await expect(testConnection('nsq', settings)).rejects.toThrow(/certificate is not trusted/);
    await testConnection('nsq', settings, [one.cert]);
    await testConnection('nsq', { ...settings, tls_skip_verify: 'on' });
    // nsqd reports that it requires TLS only when a client publishes.
    const targets = await openTargets('nsq', other.settings);
    await targets.publish(targets.names, change('a', 1));
    await expect.poll(() => targets.states().get('primary:nsq')?.fault).toMatch(/TLS required\): set `tls` to on/);
    await targets.close();
  });

  describeEventTarget('nsq', () => Promise.resolve(server));
});
