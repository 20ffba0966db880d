// @module-tag soak
// @module-tag long
/** With a heap of 256 MB, every route survives its largest permitted body in each shape, eight at once. */
import { expect, it } from 'vitest';

import { IS_SOAK, scaled } from '../support/soak.js';
import { BodyLoad } from '../support/clients/body-load.js';

/** For each parser, one of the shapes that need the most memory. The soak suite runs all routes and shapes. */
const SAMPLE: Readonly<Record<string, readonly string[]>> = {
  DeleteObjects: ['repeated entities'],
  'POST start-job': ['repeated merges'],
  'PUT import-iam-v2': ['wide in one list'],
  'console archive': ['wide in fields'],
  'form upload': ['wide'],
  'tar upload': ['deep'],
};

const BATCHES = Array.from({ length: scaled(1, 8) }, (_, index) => index);

it.each(BATCHES)(
  'a server with a heap of 256 MB survives the largest permitted request bodies (batch %i of the API routes)',
  { timeout: 1_800_000 },
  async (batch) => {
    await using load = await BodyLoad.start();
    const routes = await load.routes();
    expect(routes.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(SAMPLE)));
    for (const route of routes.filter((_, index) => index % BATCHES.length === batch))
      for (const shape of IS_SOAK ? Object.keys(route.shapes) : (SAMPLE[route.name] ?? [])) {
        const statuses = await (await load.prepare(route, shape))();
        const name = `${route.name}, ${shape}`;
        // A request worker that runs out of memory is replaced, so only the output shows it.
        expect(load.server.output, name).not.toMatch(/out of memory/i);
        // A client that is still sending may see only the closed connection of a refusal.
        expect(
          statuses.filter((status) => status >= 500 && status !== 501 && status !== 503),
          name,
        ).toEqual([]);
        expect((await fetch(`${load.server.url}/minio/health/live`)).status, name).toBe(200);
      }
  },
);
