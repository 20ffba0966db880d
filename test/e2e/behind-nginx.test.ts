// @module-tag system
/** The main scenarios of the CLI and of replication, with every server behind nginx, which replaces the Server header. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { testCopyRoutes } from '../support/backups/copy-routes.js';
import { testHistories } from '../support/backups/histories.js';
import { behindNginx } from '../support/services/nginx.js';
import { replicateCommands } from '../support/sites/replicate-commands.js';
import { bucketsFollow, identitiesFollow, joinWithData } from '../support/sites/scenarios.js';
import { TestSite } from '../support/sites/site.js';

function twoSites(): Record<'a' | 'b', TestSite> {
  const sites = {} as Record<'a' | 'b', TestSite>;
  beforeAll(async () => {
    for (const name of ['a', 'b'] as const) sites[name] = await TestSite.start(name, { proxy: behindNginx });
  });
  afterAll(async () => {
    for (const site of Object.values(sites)) await site[Symbol.asyncDispose]();
  });
  return sites;
}

describe('copies', () => testCopyRoutes(undefined, behindNginx));

describe('separate servers', () => {
  const sites = twoSites();

  it('are recognized as mts by a user without permissions, although nginx replaces the Server header', async () => {
    const s3 = sites.a.client(await sites.a.addUser('guest'));
    await expect(s3.request({ method: 'HEAD', bucket: 'any' })).rejects.toMatchObject({
      fields: { Server: expect.stringMatching(/^nginx/) as string },
    });
    expect(s3.product).toBe('mts');
  });

  it('replicate a bucket', () => replicateCommands(sites.a, sites.b));

  testHistories(() => ({ url: sites.a.server.url, ...sites.a.root }), 1);
});

describe('joined sites', () => {
  const sites = twoSites();
  beforeAll(() => joinWithData(sites.a, sites.b));

  it('replicate buckets and their settings', () => bucketsFollow(sites.a, sites.b));
  it('replicate identities', () => identitiesFollow(sites.b, sites.a));
});
