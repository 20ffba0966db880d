/** Which value of a bucket setting prevails, and how the times of a peer with another clock compare. */
import { expect, it } from 'vitest';

import { prevails } from '../../../src/server/sites/buckets/precedence.js';
import { SETTINGS } from '../../../src/server/sites/buckets/settings.js';
import { PeerClock } from '../../../src/server/sites/peer-clock.js';
import { publicPolicy, retentionOf } from '../../support/models/sites/documents.js';

const LOCK = '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>';
const ENCRYPTION =
  '<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>' +
  '</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>';
const DENY = publicPolicy('docs').replace('Allow', 'Deny');

it.each([
  ['object-lock-config', retentionOf(30), LOCK],
  ['object-lock-config', retentionOf(100), retentionOf(9)],
  ['object-lock-config', retentionOf(30).replace('GOVERNANCE', 'COMPLIANCE'), retentionOf(30)],
  ['sse-config', ENCRYPTION, undefined],
  ['policy-config', undefined, publicPolicy('docs')],
  ['policy-config', DENY, undefined],
])('only a later change weakens a %s (%#)', (type, safer, weaker) => {
  const setting = SETTINGS.find((one) => one.type === type)!;
  const at = (atMs: number, text: string | undefined) => ({ atMs, bytes: text ? Buffer.from(text) : undefined });
  expect(prevails(setting, at(5, safer), at(5, weaker))).toBe(true);
  expect(prevails(setting, at(5, weaker), at(5, safer))).toBe(false);
  expect(prevails(setting, at(6, weaker), at(5, safer))).toBe(true);
});

it("converts a peer's times only when its clock is known to differ", () => {
  const clock = new PeerClock();
  const observe = (peerMs: number, ownMs: number): void =>
    clock.observe(new Date(peerMs).toUTCString(), ownMs, ownMs + 10);
  observe(100_500, 100_500);
  expect([clock.toPeer(5000), clock.earliest(5000), clock.latest(5000)]).toEqual([5000, 5000, 5000]);
  observe(220_100, 200_100);
  observe(221_900, 201_900);
  expect([clock.toPeer(5000), clock.earliest(25_000), clock.latest(25_000), clock.toPeer(0)]).toEqual([
    25_100, 4900, 5110, 0,
  ]);
});
