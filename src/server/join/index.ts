/**
 * join: what happens before a site has peers. The joining site gives up whatever could harm the members, so that
 * replication itself needs no rule for a returning site.
 */
export const loadJoinCalls = () => import('./calls.js');
