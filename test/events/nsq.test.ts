// @module-tag system
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { change, describeEventTarget, openTargets, trial } from '../contracts/event-target.js';
import { one } from '../net/test-certificates.js';
import { Nsqd } from './services/nsqd.js';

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
      await expect(trial('nsq', { ...server.settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(reason);
  });

  it('verifies the TLS certificate', async () => {
    await using other = await Nsqd.start(true);
    const settings = { ...other.settings, tls: 'on' };
    await expect(trial('nsq', settings)).rejects.toThrow(/certificate is not trusted/);
    await trial('nsq', settings, [one.cert]);
    await trial('nsq', { ...settings, tls_skip_verify: 'on' });
    // Only who publishes hears that it wants TLS.
    const targets = await openTargets('nsq', other.settings);
    await targets.tell(targets.names, change('a', 1));
    await expect.poll(() => targets.states().get('primary:nsq')?.fault).toMatch(/TLS required\): set `tls` to on/);
    await targets.close();
  });

  describeEventTarget('nsq', () => Promise.resolve(server));
});
