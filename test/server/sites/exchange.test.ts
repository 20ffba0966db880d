import { expect, it } from 'vitest';

import type { SiteContext } from '../../../src/server/sites/context.js';
import { Exchange } from '../../../src/server/sites/exchange.js';
import type { SiteState } from '../../../src/server/sites/state.js';

it("after the list of sites was updated through another node, a node refuses the changes of a peer site until it has received that peer's pending deletions", async () => {
  const site = { deploymentID: 'id-of-b', name: 'b' };
  const stateAt = (updatedMs: number) => ({ peers: [site], updatedMs }) as unknown as SiteState;
  let isAhead = false;
  const context = {
    recorder: { state: () => Promise.resolve(stateAt(1)) },
    clients: { connect: () => Promise.resolve({ site, isMts: true, isAhead }), others: () => Promise.resolve([]) },
    outbox: { exclusively: () => Promise.resolve(true) },
    problems: { exchanges: new Map() },
  };
  const exchange = new Exchange(context as unknown as SiteContext, () => undefined);
  exchange.run(stateAt(1));
  await exchange.requireCurrent(site.deploymentID);
  isAhead = true;
  exchange.run(stateAt(2));
  await expect(exchange.requireCurrent(site.deploymentID)).rejects.toThrow('waiting for the deletions of site b');
});
