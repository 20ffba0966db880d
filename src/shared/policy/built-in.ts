/** The built-in policies. A stored policy of the same name overrides a built-in one. */
import { parsePolicy, type Policy } from './policy.js';

const everywhere = (...actions: string[]): object => ({
  Effect: 'Allow',
  Action: actions,
  Resource: ['arn:aws:s3:::*'],
});

export const BUILT_IN_DOCUMENTS: Readonly<Record<string, object>> = {
  readonly: { Version: '2012-10-17', Statement: [everywhere('s3:GetBucketLocation', 's3:GetObject')] },
  readwrite: { Version: '2012-10-17', Statement: [everywhere('s3:*')] },
  writeonly: { Version: '2012-10-17', Statement: [everywhere('s3:PutObject')] },
  diagnostics: {
    Version: '2012-10-17',
    Statement: [
      everywhere(
        'admin:Profiling',
        'admin:ServerTrace',
        'admin:ConsoleLog',
        'admin:ServerInfo',
        'admin:TopLocksInfo',
        'admin:OBDInfo',
        'admin:Prometheus',
        'admin:BandwidthMonitor',
      ),
    ],
  },
  consoleAdmin: {
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: ['admin:*'] }, { Effect: 'Allow', Action: ['kms:*'] }, everywhere('s3:*')],
  },
};

export const builtInPolicies = (): Map<string, Policy> =>
  new Map(
    Object.entries(BUILT_IN_DOCUMENTS).map(([name, document]) => [
      name,
      { ...parsePolicy(document), origin: { kind: 'policy', name } },
    ]),
  );
