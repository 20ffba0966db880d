/** The `replicate` commands against two mts servers. */
import { afterAll, beforeAll, describe, it } from 'vitest';

import { TestSite } from '../support/sites/site.js';
import { replicateCommands, replicationLag } from '../support/sites/replicate-commands.js';

describe('replicate', { tags: ['long'] }, () => {
  let source: TestSite;
  let target: TestSite;

  beforeAll(async () => {
    [source, target] = await Promise.all([TestSite.start('source'), TestSite.start('target')]);
  });
  afterAll(async () => {
    await Promise.all([source, target].map((site) => site[Symbol.asyncDispose]()));
  });

  it('manages rules and their targets', () => replicateCommands(source, target));
  it('shows the lag of an offline target', () => replicationLag(source, target));
});
