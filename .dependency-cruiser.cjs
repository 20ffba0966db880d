// The dependency layers of docs/internals/architecture.md: a module imports only the modules listed for it, through
// their index.
// The package's entry point starts the server in a thread, without loading it.
const embedded = '^src/server/embedded/index\\.ts$';
const base = ['base', 'platform'];
const belowStore = [
  ...base,
  'health',
  'hash',
  'erasure',
  'net',
  'xml',
  'schema',
  'format',
  'bucket',
  'drive',
  'cluster',
  'jobs',
];
const belowApis = [
  ...belowStore,
  'config',
  'store',
  'content',
  'wire',
  'zip',
  'iam',
  'events',
  'select',
  'replication',
];
const layers = {
  base: [],
  platform: ['base'],
  health: [],
  hash: base,
  erasure: base,
  wire: base,
  zip: base,
  inbound: base,
  outbound: base,
  net: [...base, 'outbound'],
  xml: base,
  schema: base,
  config: base,
  format: [...base, 'hash', 'erasure'],
  bucket: [...base, 'schema', 'xml', 'format'],
  content: [...base, 'hash', 'erasure', 'wire', 'net', 'format'],
  iam: [...base, 'wire', 'schema', 'config', 'net', 'format'],
  events: [...base, 'hash', 'config', 'net', 'bucket'],
  select: base,
  drive: [...base, 'hash', 'erasure', 'net', 'format'],
  cluster: [...base, 'health', 'hash', 'erasure', 'net', 'format', 'drive'],
  jobs: [...base, 'schema', 'format', 'cluster'],
  store: belowStore,
  client: [...base, 'inbound', 'outbound', 'wire', 'zip', 'xml', 'bucket'],
  operations: [...base, 'health', 'schema', 'hash', 'wire', 'xml', 'bucket', 'config', 'client'],
  tiers: [...belowStore, 'content', 'store', 'client', 'jobs'],
  replication: [...belowStore, 'content', 'store', 'client', 'jobs'],
  s3: [...belowApis, 'inbound'],
  sites: [...belowApis, 'client', 's3'],
  batch: [...belowApis, 'client', 's3'],
  admin: [...belowApis, 'batch', 'tiers', 's3', 'sites'],
  web: [...belowApis, 's3', 'admin'],
  sftp: [...base, 'schema', 'net', 'cluster', 'iam', 'client', 's3'],
  server: [...belowApis, 'inbound', 'batch', 's3', 'sftp', 'sites', 'admin', 'web', 'operations', 'tiers'],
  view: [...base, 'hash', 'client', 'operations', 'offline', 'doctor'],
  tui: [...base, 'hash', 'client', 'operations', 'view'],
  doctor: [...base, 'zip', 'config', 'format', 'content', 'iam', 'client', 'operations', 'server', 'offline'],
  offline: [...belowApis, 'client', 'operations', 'replication'],
};

/** The console is built separately for browsers. It shares the code for cluster status and anonymous access. */
const pages = '^src/server/console/app/';

/** These have no imports, so code that also runs in browsers can use them. */
const portable = '^src/(client/(admin/(job-)?types|identities/simulation)|base/(error-text|values|wildcard))\\.ts$';

const rules = Object.entries(layers).flatMap(([name, allowed]) => [
  {
    name: `${name}-imports`,
    comment: `src/${name} may import only: ${allowed.join(', ') || 'nothing of ours'}`,
    severity: 'error',
    from: { path: `^src/${name}/`, pathNot: pages },
    to: { path: '^src/[^/]+/', pathNot: [name, ...allowed].map((other) => `^src/${other}/`) },
  },
  {
    name: `${name}-index-only`,
    comment: `other modules import src/${name} through its index`,
    severity: 'error',
    from: { path: '^(src|commands)/', pathNot: [`^src/${name}/`, pages] },
    to: { path: `^src/${name}/`, pathNot: [`^src/${name}/index\\.ts$`, portable, embedded] },
  },
]);

module.exports = {
  forbidden: [
    ...rules,
    {
      name: 'no-cycles',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'view-takes-types-of-offline',
      comment: 'every command loads view, which must not pull in the engine',
      severity: 'error',
      from: { path: '^src/cli/framework/' },
      to: { path: '^src/(offline|doctor)/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'pages-take-pure-modules',
      severity: 'error',
      from: { path: pages },
      to: {
        path: '^src/',
        pathNot: [
          pages,
          '^src/cli/operations/(cluster/(cluster-(state|views)|prometheus)|buckets/anonymous)\\.ts$',
          portable,
        ],
      },
    },
    {
      name: 'commands-import-user-side',
      severity: 'error',
      from: { path: '^commands/', pathNot: '^commands/server\\.ts$' },
      to: { path: '^src/[^/]+/', pathNot: '^src/(base|platform|client|operations|view|tui|offline|doctor)/' },
    },
    {
      name: 'only-the-server-command-starts-a-server',
      severity: 'error',
      from: { path: '^commands/server\\.ts$' },
      to: { path: '^src/[^/]+/', pathNot: '^src/(base|view|server)/' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: 'src/[^/]+/assembly' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default'] },
  },
};
