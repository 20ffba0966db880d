/**
 * The latency of the health check while each route gets its largest permitted bodies, eight at once, with a heap of
 * 256 MB. MTS_BENCH_ROUTES selects routes with a regular expression.
 */
import { setTimeout as sleep } from 'node:timers/promises';

import { BodyLoad } from '../test/support/clients/body-load.js';

const PROBE_PAUSE_MS = 10;

export async function run(selected = ''): Promise<void> {
  await using load = await BodyLoad.start();
  const routes = (await load.routes()).filter(({ name }) => new RegExp(selected).test(name));
  let [slowestMs, count] = [0, 0];
  for (const route of routes) {
    let worst = { ms: 0, shape: '' };
    const statuses = new Set<number>();
    for (const shape of Object.keys(route.shapes)) {
      const send = await load.prepare(route, shape);
      const state = { isDone: false };
      const sending = send().finally(() => (state.isDone = true));
      while (!state.isDone) {
        const startedMs = performance.now();
        const response = await fetch(`${load.server.url}/minio/health/live`).catch(() => undefined);
        if (response?.status !== 200 || /out of memory/i.test(load.server.output))
          throw new Error(`the server did not survive ${route.name}, ${shape}`);
        const ms = performance.now() - startedMs;
        if (ms > worst.ms) worst = { ms, shape };
        await sleep(PROBE_PAUSE_MS);
      }
      for (const status of await sending) statuses.add(status);
      count++;
    }
    slowestMs = Math.max(slowestMs, worst.ms);
    const size = `${Math.round(route.sizeMax / 1024)} KiB`;
    const latency = `${worst.ms.toFixed(0).padStart(5)} ms (${worst.shape})`;
    console.log(`${route.name.padEnd(42)} ${size.padStart(10)} ${latency.padEnd(40)} HTTP ${[...statuses].join(', ')}`);
  }
  console.log(`slowest health check during ${count} loads on ${routes.length} routes: ${slowestMs.toFixed(0)} ms`);
}
