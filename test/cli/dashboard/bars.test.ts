import { describe, expect, it } from 'vitest';
import { bar, graph } from '../../../src/cli/dashboard/bars.js';

const sparkline = (values: (number | undefined)[], width: number): string => graph(values, width, 1).join();

describe('a graph', () => {
  it('spans several rows', () => {
    expect(graph([0, 7, undefined, 11, 15], 5, 2)).toEqual(['   ▄█', '▁█ ██']);
  });

  it('has the newest value at the right and the largest at the top', () => {
    expect(sparkline([0, 1, 2, 4, 8], 8)).toBe('   ▁▂▃▅█');
    expect(sparkline([9, 9, 1, 2], 2)).toBe('▅█');
  });

  it('is flat without activity and blank without data', () => {
    expect(sparkline([0, 0], 3)).toBe(' ▁▁');
    expect(sparkline([undefined, 5, undefined], 3)).toBe(' █ ');
    expect(sparkline([], 2)).toBe('  ');
  });
});

describe('a bar', () => {
  it('is filled in proportion to its value', () => {
    expect([0, 0.5, 1, 2].map((fraction) => bar(fraction, 4))).toEqual(['░░░░', '██░░', '████', '████']);
  });
});
