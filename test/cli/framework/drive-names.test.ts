import { expect, it } from 'vitest';

import { distinctNames, endOf } from '../../../src/cli/views/admin/drive-names.js';

const labels = (names: readonly string[]): string[] => names.map(distinctNames(names, (name) => endOf(name, 20)));
const pod = (node: number, drive: number): string =>
  `https://mts-${node}.mts-svc.data.svc.cluster.local:9000/export-${drive}`;

it('shortened drive names keep their end if they differ there', () => {
  expect(labels([pod(0, 0), pod(0, 1)])).toEqual(['…local:9000/export-0', '…local:9000/export-1']);
});

it('shortened drive names keep the parts that differ at the start and at the end', () => {
  expect(labels([pod(0, 0), pod(0, 1), pod(1, 0)])).toEqual([
    '…://mts-0…/export-0',
    '…://mts-0…/export-1',
    '…://mts-1…/export-0',
  ]);
});

it('shortened drive names stay distinct if the pools have paths of different depths', () => {
  const names = ['/a/d1', '/a/d2', '/b/x/d1', '/b/x/d2'].map((start) => `${start}/object-storage/production`);
  expect(new Set(labels(names)).size).toBe(4);
});
