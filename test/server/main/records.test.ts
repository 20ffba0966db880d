import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';

import { RecentLog } from '../../../src/server/admin/index.js';
import { silentLog, SystemClock, Tracer } from '../../../src/shared/base/index.js';
import { QueueHome } from '../../../src/server/events/index.js';
import { ServedSettings } from '../../../src/server/main/node/served-settings.js';
import { sendLogs } from '../../../src/server/main/upkeep/records.js';

it('does not pause the audit log of request workers while the settings are reloaded', async () => {
  const [clock, tracer] = [new SystemClock(), new Tracer()];
  const webhook = createServer((_, response) => response.end());
  onTestFinished(() => void webhook.close());
  await new Promise<void>((resolve) => webhook.listen(0, '127.0.0.1', resolve));
  const environment = {
    MINIO_AUDIT_WEBHOOK_ENABLE: 'on',
    MINIO_AUDIT_WEBHOOK_ENDPOINT: `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`,
  };
  const served = new ServedSettings(environment, silentLog);
  await served.load({ read: () => Promise.resolve(undefined) });
  const records = sendLogs({
    served,
    folder: undefined,
    home: new QueueHome(undefined),
    authorities: [],
    deploymentId: 'a',
    node: 'node',
    tracer,
    log: new RecentLog(silentLog, clock),
    clock,
  });
  const isAudited = new Set([tracer.wants('request')]);
  tracer.onWanted((kinds) => isAudited.add(kinds.includes('request')));
  await served.refresh();
  expect([...isAudited]).toEqual([true]);
  await records.close();
});
