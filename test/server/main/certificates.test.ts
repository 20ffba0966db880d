/** What the server logs while it polls its certificate files for changes. */
import { expect, it, onTestFinished, vi } from 'vitest';

import { PeriodicTask } from '../../../src/engine/jobs/index.js';
import { followCertificate } from '../../../src/server/main/process/certificates.js';
import { silentLog, UsageError } from '../../../src/shared/base/index.js';
import { one } from '../../support/fixtures/test-certificates.js';

it.each([
  ['fails loads fails', 0],
  ['fails fails fails', 1],
  ['fails fails loads fails fails', 2],
])(
  'a certificate that cannot be loaded is logged once each time that two polls in a row fail: %s',
  async (polls, errorCount) => {
    const start = vi.spyOn(PeriodicTask.prototype, 'start');
    onTestFinished(() => start.mockRestore());
    const certificate = { cert: Buffer.from(one.cert), key: Buffer.from(one.key) };
    const log = { ...silentLog, error: vi.fn() };
    const outcomes = polls.split(' ');
    const pollNow = (): void => (start.mock.contexts[0] as PeriodicTask).wake();
    await new Promise<void>((resolve) => {
      const load = (): Promise<typeof certificate> => {
        const outcome = outcomes.shift();
        if (outcome === undefined) resolve();
        else pollNow();
        return outcome === 'fails' ? Promise.reject(new UsageError('wrong key')) : Promise.resolve(certificate);
      };
      onTestFinished(followCertificate({ setCertificate: vi.fn() }, { folder: 'certs', certificate, load, log }));
      pollNow();
    });
    expect(log.error).toHaveBeenCalledTimes(errorCount);
  },
);
