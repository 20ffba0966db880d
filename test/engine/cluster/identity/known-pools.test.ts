import { describe, expect, it } from 'vitest';

import { checkPools, type GivenPool, type PoolList } from '../../../../src/engine/cluster/identity/known-pools.js';
import { decodePoolBin, encodePoolBin } from '../../../../src/shared/format/index.js';

const pool = (commandLine: string, drive = commandLine): GivenPool => ({
  commandLine,
  format: { isSingle: false, deploymentId: 'd', algorithm: 'SIPMOD+PARITY', sets: [[`${drive}1`, `${drive}2`]] },
});
const empty = (commandLine: string): GivenPool => ({ commandLine, format: undefined });
const list = (names: readonly string[], writtenNs = 1n): PoolList => ({
  writtenNs,
  pools: decodePoolBin(encodePoolBin(names.map((commandLine, index) => ({ index, commandLine, lastUpdateNs: 0n })))),
});
const decommissioned = ({ pools, writtenNs }: PoolList, name: string): PoolList => ({
  writtenNs,
  pools: pools.map((one) =>
    one.commandLine === name
      ? {
          ...one,
          decommission: {
            startedNs: 1n,
            isComplete: true,
            isFailed: false,
            isCanceled: false,
            encoded: new Uint8Array(),
          },
        }
      : one,
  ),
});
const both = list(['a', 'b']);

describe('startup is refused if the given pools do not match the stored pool list, for example', () => {
  it.each([
    [
      'with a new pool in the place of one that is known',
      [empty('typo'), pool('b')],
      /missing: "a"; "typo" would be a new pool/,
    ],
    ['without one of the pools', [pool('b')], /has 2 pools, and one is missing: "a"/],
    [
      'where the drives of a pool are not mounted',
      [pool('a'), empty('b')],
      /missing: "b"; the drives of "b" are empty/,
    ],
    [
      'where one pool has moved and the other is away',
      [pool('moved')],
      /1 of the pools previously specified as "a" and "b"/,
    ],
    ['with a pool and its copy', [pool('a'), pool('copy', 'a')], /"a" and "copy" are the same pool/],
  ])('if a known pool is missing, replaced or given twice: %s', (_, given, words) => {
    expect(() => checkPools(given, [both])).toThrow(words);
  });

  it('if a pool of the newest copy of the list is missing, even though an older copy omits that pool', () => {
    expect(() => checkPools([pool('a'), pool('b')], [both, list(['a', 'b', 'c'], 2n)])).toThrow(/missing: "c"/);
  });
});

describe('the check of the given pools against the stored pool list allows a start', () => {
  it.each([
    ['with a pool that is added, at the end or before', [empty('new'), pool('a'), pool('b')], both],
    ['with the pools in another order', [pool('b'), pool('a')], both],
    ['with all pools under other paths', [pool('x'), pool('y')], both],
    ['without a pool that MinIO has emptied', [pool('a')], decommissioned(both, 'b')],
    ['with drives that know of no pools', [pool('a'), empty('b')], undefined],
    ['on new drives', [empty('a'), empty('b')], undefined],
  ])('if no pool that holds data is missing: %s', (_, given, known) => {
    expect(() => checkPools(given, known === undefined ? [] : [known])).not.toThrow();
  });

  it('without a pool that is declared permanently lost, and only without that one', () => {
    expect(() => checkPools([pool('b')], [both], ['a'])).not.toThrow();
    expect(() => checkPools([pool('c')], [list(['a', 'b', 'c'])], ['a'])).toThrow(/missing: "b"/);
  });

  it('only if pool b is present, when pool a is declared permanently lost but is still given', () => {
    expect(() => checkPools([pool('a')], [both], ['a'])).toThrow(/missing: "b"/);
  });
});

it('a pool is still reported as missing if the drives of a decommissioned pool are mounted at its path', () => {
  const pools = decommissioned(both, 'a').pools.map((one) => ({ ...one, id: `${one.commandLine}1` }));
  expect(() => checkPools([pool('b', 'a')], [{ pools, writtenNs: 1n }])).toThrow('one is missing: "b"');
  expect(() => checkPools([pool('a', 'b')], [{ pools, writtenNs: 1n }])).not.toThrow();
});
