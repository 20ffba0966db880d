import { expect, it } from 'vitest';
import { silentLog } from '../../../../src/shared/base/index.js';
import { DriveMonitor } from '../../../../src/engine/cluster/pools/drive-monitor.js';
import type { PoolDrives } from '../../../../src/engine/cluster/pools/pool-drives.js';

it('a drive check that is requested while another check runs sees the changes made since the running check began', async () => {
  let [state, goOn] = ['before', (): void => {}];
  const seen: string[] = [];
  const reconsider = async (): Promise<void> => {
    seen.push(state);
    if (state === 'before') await new Promise<void>((resolve) => (goOn = resolve));
  };
  const monitor = new DriveMonitor([{ drives: [], reconsider } as unknown as PoolDrives], silentLog, {
    intervalMs: 0,
    schedule: () => () => {},
  });
  void monitor.check();
  await expect.poll(() => seen).toEqual(['before']);
  state = 'after';
  const looks = [monitor.check(), monitor.check()];
  goOn();
  await Promise.all(looks);
  expect(seen).toEqual(['before', 'after']);
  await monitor.close();
});
