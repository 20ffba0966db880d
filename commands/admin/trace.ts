import { Flags } from '@oclif/core';
import { parseDurationMs, UsageError } from '../../src/shared/base/index.js';
import { loadAdmin, type TraceType } from '../../src/shared/client/index.js';
import { loadCluster } from '../../src/cli/operations/index.js';
import { AdminCommand, defaultAlias, EXIT_HELP, Failure } from '../../src/cli/framework/index.js';
import { loadTraceView } from '../../src/cli/views/index.js';

const many = { multiple: true, multipleNonGreedy: true } as const;

/** The alternative names of call types that mc accepts for --call. */
const SHORT: Readonly<Record<string, TraceType>> = {
  decom: 'decommission',
  heal: 'healing',
  brep: 'batch-replication',
  brot: 'batch-keyrotation',
  bexp: 'batch-expire',
  'batch-expiration': 'batch-expire',
  resync: 'replication-resync',
};

export default class AdminTrace extends AdminCommand<typeof AdminTrace> {
  static override summary = 'Trace requests to a cluster in real time.';
  static override description =
    'Runs until you press Ctrl-C. Signatures and tokens are redacted. Tracing adds no server overhead while no ' +
    `trace is running. ${EXIT_HELP}`;
  static override args = {
    target: defaultAlias([
      'verbose',
      'all',
      'call',
      'errors',
      'status-code',
      'method',
      'funcname',
      'path',
      'node',
      'request-header',
      'request-query',
      'response-duration',
    ]),
  };
  static override flags = {
    verbose: Flags.boolean({ char: 'v', description: 'show request and response headers' }),
    all: Flags.boolean({ char: 'a', description: 'trace all call types' }),
    call: Flags.string({
      ...many,
      description:
        'comma-separated call types: s3 (default), internal, storage, scanner, healing, os, bootstrap, ilm, ...',
    }),
    errors: Flags.boolean({ char: 'e', description: 'show only failed calls' }),
    'status-code': Flags.integer({ ...many, description: 'filter by response status code' }),
    method: Flags.string({ ...many, description: 'filter by HTTP method' }),
    funcname: Flags.string({ ...many, description: 'filter by API name, e.g. s3.PutObject' }),
    path: Flags.string({ ...many, description: 'filter by path prefix or pattern, e.g. bucket/*.jpg' }),
    node: Flags.string({ ...many, description: 'filter by node' }),
    'request-header': Flags.string({ ...many, description: 'filter by request header: name:value' }),
    'request-query': Flags.string({ ...many, description: 'filter by query parameter: name=value' }),
    'response-duration': Flags.string({
      aliases: ['response-threshold'],
      description: 'show only calls that took at least this long, e.g. 5ms',
    }),
  };
  static override examples = [
    { description: 'Trace S3 requests.', command: '<%= config.bin %> admin trace local' },
    { description: 'Trace failed requests, with headers.', command: '<%= config.bin %> admin trace -v -e local' },
    {
      description: 'Find slow drive operations.',
      command: '<%= config.bin %> admin trace --call storage --response-duration 50ms local',
    },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { flags } = this;
    const { admin } = await this.target(text);
    const [{ TRACE_TYPES }, { isWanted }, view] = [await loadAdmin(), await loadCluster(), await loadTraceView()];
    const types = flags.all ? TRACE_TYPES : parseTypes(flags.call ?? ['s3'], TRACE_TYPES);
    const thresholdMs = flags['response-duration'] === undefined ? 0 : parseThreshold(flags['response-duration']);
    const filter = {
      statusCodes: flags['status-code'],
      methods: flags.method,
      functions: flags.funcname,
      paths: flags.path,
      nodes: flags.node,
      requestHeaders: flags['request-header'],
      requestQueries: flags['request-query'],
    };
    try {
      for await (const line of admin.trace({ types, onlyErrors: flags.errors, thresholdMs, signal: this.signal })) {
        if (!isWanted(line, filter)) continue;
        this.say(
          view.traceObject(line, flags.verbose),
          flags.verbose ? view.traceVerboseText(line, this.paint) : view.traceText(line, this.paint),
        );
        this.flushOutput();
        await this.outputReady();
      }
    } catch (error) {
      throw new Failure('Unable to listen to http trace.', error);
    }
    throw new Failure('The server closed the trace stream.');
  }
}

function parseTypes(texts: readonly string[], known: readonly TraceType[]): TraceType[] {
  return texts
    .flatMap((text) => text.split(','))
    .map((text) => {
      const name = text.trim();
      const type = SHORT[name] ?? known.find((candidate) => candidate === name);
      if (type === undefined)
        throw new UsageError(`\`${name}\` is not a valid call type.`, `Valid values: ${known.join(', ')}.`);
      return type;
    });
}

function parseThreshold(text: string): number {
  const ms = parseDurationMs(text);
  if (ms === undefined) throw new UsageError(`\`${text}\` is not a valid duration.`, 'Use a value such as 5ms or 1s.');
  return ms;
}
