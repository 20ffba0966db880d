import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import { errorMessage, UsageError } from '../src/shared/base/index.js';
import type { S3 } from '../src/shared/client/index.js';
import type { RemoteLocation } from '../src/cli/operations/index.js';
import { defaultAlias, EXIT_HELP, Failure, MtsCommand, unknownAlias } from '../src/cli/framework/index.js';
import { renderTable } from '../src/cli/views/index.js';

interface Tally {
  readonly s3: S3;
  readonly url: URL;
  minNs: number;
  maxNs: number;
  sumNs: number;
  errorCount: number;
  consecutiveErrors: number;
  lastError: string;
  count: number;
}

const milliseconds = (ns: number): string => `${(ns / 1e6).toFixed(2)}ms`;

export default class Ping extends MtsCommand<typeof Ping> {
  static override summary = 'Ping servers to check liveness and latency.';
  static override description = `Runs until you press Ctrl-C, unless you specify --count. ${EXIT_HELP}`;
  static override args = {
    target: defaultAlias(['count', 'error-count', 'exit', 'interval'], 'ALIAS', 'optional list'),
  };
  static override flags = {
    count: Flags.integer({ char: 'c', description: 'number of pings; 0 for unlimited', default: 0, min: 0 }),
    'error-count': Flags.integer({ char: 'e', description: 'exit after this many consecutive errors', min: 1 }),
    exit: Flags.boolean({ char: 'x', description: 'exit when all servers respond' }),
    interval: Flags.integer({ char: 'i', description: 'seconds between pings', default: 1, min: 0 }),
  };
  static override examples = [
    { description: 'Ping four times.', command: '<%= config.bin %> ping -c 4 local' },
    { description: 'Wait until a server is up.', command: '<%= config.bin %> ping -x local' },
  ];

  async run(): Promise<void> {
    const locations = (await this.given()).map((target) => this.#server(target));
    const tallies = locations.map(({ s3 }): Tally => ({
      s3,
      url: new URL(s3.alias.url),
      minNs: Infinity,
      maxNs: 0,
      sumNs: 0,
      errorCount: 0,
      consecutiveErrors: 0,
      lastError: '',
      count: 0,
    }));
    const { count, exit, interval, 'error-count': errorsMax = Infinity } = this.flags;
    for (let round = 1; ; round += 1) {
      const isAllUp = await this.#round(round, tallies);
      const isStuck = tallies.some(({ consecutiveErrors }) => consecutiveErrors >= errorsMax);
      if (isStuck || round === count || (exit && isAllUp)) {
        await this.#summary(tallies);
        if (isStuck) process.exitCode = 1;
        return;
      }
      await sleep(interval * 1000, undefined, { signal: this.signal });
    }
  }

  #server(target: string): RemoteLocation {
    const location = this.location(target);
    if (location.kind === 'local')
      throw new Failure(
        `Unable to ping \`${target}\`.`,
        unknownAlias(target.split('/')[0] ?? '').cause ?? new UsageError('The target is not an alias.'),
      );
    return location;
  }

  async #round(round: number, tallies: readonly Tally[]): Promise<boolean> {
    const results = await Promise.all(tallies.map(ping));
    const counter = String(round).padStart(3);
    const lines = tallies.map(({ url, lastError }, index) => {
      const result = results[index];
      const status =
        result === undefined
          ? `status=${this.paint.bad('error')}  error=${lastError}`
          : `status=${this.paint.good('ok')}  time=${this.paint.strong(milliseconds(result))}  `;
      return `${counter}: ${url.origin}   ${status}`;
    });
    const servers = tallies.map(({ url, lastError }, index) => {
      const result = results[index];
      return {
        endpoint: goUrl(url),
        dns: '0s',
        ...(result === undefined
          ? { status: 'error ', error: lastError, time: '0.00ms  ' }
          : { status: 'ok ', time: `${milliseconds(result)}  ` }),
      };
    });
    this.say({ status: 'success', counter, servers }, lines.join('\n'));
    this.flushOutput();
    return results.every((result) => result !== undefined);
  }

  async #summary(tallies: readonly Tally[]): Promise<void> {
    const serverMap = Object.fromEntries(
      tallies.map((tally) => {
        const { url, minNs, maxNs, sumNs, count, errorCount, lastError } = tally;
        const answered = count - errorCount;
        const min = Number.isFinite(minNs) ? minNs : 0;
        return [
          url.host,
          {
            endpoint: goUrl(url),
            min,
            max: maxNs,
            sum: sumNs,
            avg: answered === 0 ? 0 : Math.floor(sumNs / answered),
            dns: 0,
            errorCount,
            err: lastError,
            counter: count,
          },
        ];
      }),
    );
    const rows = Object.values(serverMap).map(({ min, avg, max, errorCount, counter }, index) => [
      tallies[index]?.url.origin ?? '',
      milliseconds(min),
      milliseconds(avg),
      milliseconds(max),
      String(errorCount),
      String(counter),
    ]);
    const table = this.flags.json
      ? undefined
      : await renderTable(['Endpoint', 'Min', 'Avg', 'Max', 'Error', 'Count'], rows);
    this.say({ status: 'success', serverMap }, table);
  }
}

/** Returns the latency in nanoseconds, or undefined if the request failed. */
async function ping(tally: Tally): Promise<number | undefined> {
  const startedNs = process.hrtime.bigint();
  tally.count += 1;
  try {
    await tally.s3.request({ method: 'GET', plainPath: '/minio/health/live', attempts: 1 });
    const ns = Number(process.hrtime.bigint() - startedNs);
    tally.minNs = Math.min(tally.minNs, ns);
    tally.maxNs = Math.max(tally.maxNs, ns);
    tally.sumNs += ns;
    tally.consecutiveErrors = 0;
    return ns;
  } catch (error) {
    tally.errorCount += 1;
    tally.consecutiveErrors += 1;
    tally.lastError = errorMessage(error);
    return undefined;
  }
}

/** The URL with the fields of Go's url.URL, which is how mc prints an endpoint with --json. */
function goUrl(url: URL): object {
  return {
    Scheme: url.protocol.slice(0, -1),
    Opaque: '',
    User: null,
    Host: url.host,
    Path: '',
    Fragment: '',
    RawQuery: '',
    RawPath: '',
    RawFragment: '',
    ForceQuery: false,
    OmitHost: false,
  };
}
