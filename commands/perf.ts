import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../src/shared/base/index.js';
import { PERF_OPS, runPerf, type PerfEndpoint, type PerfOp } from '../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith, samplingMs, sayRows } from '../src/cli/framework/index.js';
import { formatSize, PERF_COLUMNS, perfCells, perfRowJson, renderTable } from '../src/cli/views/index.js';

const OBJECT_FLAGS = ['vs', 'op', 'size', 'concurrency', 'objects', 'bucket'];
const DRIVE_BLOCK_BYTES = 4 * 2 ** 20;

const perSecond = (bytes: number): string => `${formatSize(bytes)}/s`;

export default class Perf extends AdminCommand<typeof Perf> {
  static override summary = 'Benchmark the performance of S3 servers, or run a drive or network speed test.';
  static override description =
    'Runs each operation in turn and reports throughput, requests per second and latency. With --vs, the two ' +
    'servers are measured in short alternating intervals so that background load affects both equally. The ' +
    'benchmark uses a temporary bucket unless you specify --bucket, and removes only the objects that it ' +
    'created.\n\nWith --drives or --network, an mts or MinIO server measures its own drives or the network between ' +
    `its nodes. This slows down its clients. MinIO pauses S3 requests meanwhile. ${EXIT_HELP}`;
  static override usage = 'perf [FLAGS] ALIAS';
  static override args = { alias: argument('alias of the server to measure') };
  static override examples = [
    '<%= config.bin %> perf local',
    '<%= config.bin %> perf local --vs other --op get,stat --size 4KiB -c 16 -d 10s',
    '<%= config.bin %> perf --drives local',
  ];
  static override flags = {
    vs: Flags.string({ description: 'another alias to compare with' }),
    op: Flags.string({
      default: 'put,get,stat,list,delete,mixed',
      description: `operations to measure: ${PERF_OPS.join(', ')}`,
    }),
    size: Flags.string({ default: '1MiB', description: 'object size' }),
    concurrency: Flags.integer({
      char: 'c',
      default: 8,
      min: 1,
      max: 1000,
      description: 'number of concurrent requests',
    }),
    duration: Flags.string({ char: 'd', default: '5s', description: 'duration per operation and server' }),
    objects: Flags.integer({ default: 500, min: 1, description: 'number of objects to read, list or delete' }),
    bucket: Flags.string({ description: 'bucket to use instead of a temporary bucket' }),
    drives: Flags.boolean({
      exclusive: ['network', 'duration', ...OBJECT_FLAGS],
      description: 'measure the sequential write and read speed of every drive',
    }),
    'file-size': Flags.string({
      dependsOn: ['drives'],
      description: 'size of the test file on each drive [default: 256MiB]',
    }),
    network: Flags.boolean({ exclusive: OBJECT_FLAGS, description: 'measure the throughput between the nodes' }),
  };

  async run(): Promise<void> {
    const [name = ''] = await this.given();
    const { flags } = this;
    if (flags.drives) return this.#drives(name, parseSize(flags['file-size'] ?? '256MiB', '--file-size'));
    const durationMs = samplingMs(flags.duration);
    if (flags.network) return this.#network(name, durationMs);
    const ops = flags.op.split(',').map((text) => parseOp(text.trim()));
    const names = [name, ...(flags.vs === undefined ? [] : [flags.vs])];
    const endpoints = await Promise.all(names.map((alias) => this.#endpoint(alias)));
    const run = this.#measure(endpoints, {
      ops,
      sizeBytes: parseSize(flags.size, '--size'),
      concurrency: flags.concurrency,
      durationMs,
      objects: flags.objects,
      bucket: flags.bucket,
    });
    const forget = this.onInterrupt(() =>
      run.then(
        () => undefined,
        () => undefined,
      ),
    );
    await run;
    forget();
  }

  async #drives(alias: string, fileBytes: number): Promise<void> {
    if (fileBytes < DRIVE_BLOCK_BYTES)
      throw new UsageError(`--file-size must be at least ${formatSize(DRIVE_BLOCK_BYTES)}.`);
    const diagnostics = await this.diagnostics(alias);
    const rows = await diagnostics
      .driveSpeed(DRIVE_BLOCK_BYTES, fileBytes)
      .catch(failWith('Unable to test the drives.'));
    await sayRows(
      this,
      rows.filter(({ error }) => error === undefined),
      {
        Node: ({ node }) => node,
        Drive: ({ path }) => path,
        Write: ({ writeThroughput }) => perSecond(writeThroughput),
        Read: ({ readThroughput }) => perSecond(readThroughput),
      },
      'No drive was measured.',
    );
    for (const { node, path, error } of rows)
      if (error !== undefined) this.itemFailed(`Unable to test ${node}${path}.`, new Error(error));
  }

  async #network(alias: string, durationMs: number): Promise<void> {
    const diagnostics = await this.diagnostics(alias);
    const rows = await diagnostics.networkSpeed(durationMs).catch(failWith('Unable to test the network.'));
    await sayRows(
      this,
      rows.filter(({ tx, rx }) => tx + rx > 0),
      { Node: ({ endpoint }) => endpoint, Sent: ({ tx }) => perSecond(tx), Received: ({ rx }) => perSecond(rx) },
      'No node was measured.',
    );
    for (const { endpoint, error } of rows)
      if (error !== undefined) this.itemFailed(`The test failed on ${endpoint}.`, new Error(error));
  }

  async #measure(
    endpoints: readonly PerfEndpoint[],
    options: Omit<Parameters<typeof runPerf>[1], 'signal' | 'onStage'>,
  ): Promise<void> {
    const isShown = process.stderr.isTTY && !this.flags.quiet && !this.flags.json;
    const onStage = (text: string): void => {
      if (isShown) process.stderr.write(`\r\u001b[K${text}`);
    };
    const rows: string[][] = [];
    for await (const result of runPerf(endpoints, { ...options, signal: this.signal, onStage })) {
      result.rows.forEach((row, index) =>
        this.say(perfRowJson(row, index === 0 ? result.ratio : undefined), undefined),
      );
      rows.push(...perfCells(result));
      if (result.rows.some((row) => row.errors > 0)) process.exitCode = 1;
    }
    if (isShown) process.stderr.write('\r\u001b[K');
    if (!this.flags.json) this.print(await renderTable(PERF_COLUMNS, rows));
  }

  async #endpoint(name: string): Promise<PerfEndpoint> {
    const alias = this.session.aliases.find(name.replace(/\/$/, ''));
    if (!alias) throw new UsageError(`No such alias \`${name}\` found.`, 'See `mts alias list`.');
    const { accessKey, secretKey, sessionToken } = await this.session.s3(alias).refreshCredentials();
    return {
      name: alias.name,
      url: new URL(alias.url),
      accessKey,
      secretKey,
      sessionToken,
      region: process.env['MC_REGION'] ?? process.env['AWS_REGION'] ?? 'us-east-1',
      tls: () => this.session.s3(alias).transport.tlsOptions(),
    };
  }
}

function parseOp(text: string): PerfOp {
  const op = PERF_OPS.find((candidate) => candidate === text);
  if (!op) throw new UsageError(`\`${text}\` is not a valid operation.`, `Valid values: ${PERF_OPS.join(', ')}.`);
  return op;
}
