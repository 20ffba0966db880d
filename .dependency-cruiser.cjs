// The import ladders of docs/architecture.md: a room may import only the rooms listed for it, and only through their index.
const base = ['base'];
const belowStore = [...base, 'hash', 'erasure', 'net', 'xml', 'schema', 'format', 'bucket', 'drive', 'cluster'];
const belowDoors = [...belowStore, 'config', 'store', 'content', 'wire', 'zip', 'iam', 'events', 'select'];
const ladder = {
  base: [],
  hash: base,
  erasure: base,
  wire: base,
  zip: base,
  net: base,
  xml: base,
  schema: base,
  config: base,
  format: [...base, 'hash', 'erasure'],
  bucket: [...base, 'schema', 'xml', 'format'],
  content: [...base, 'hash', 'wire', 'net', 'format'],
  iam: [...base, 'schema', 'config', 'net'],
  events: [...base, 'hash', 'config', 'net', 'bucket'],
  select: base,
  drive: [...base, 'hash', 'erasure', 'net', 'format'],
  cluster: [...base, 'hash', 'erasure', 'net', 'format', 'drive'],
  store: belowStore,
  client: [...base, 'wire', 'zip', 'xml'],
  operations: [...base, 'schema', 'hash', 'wire', 'xml', 'bucket', 'config', 'client'],
  tiers: [...base, 'format', 'store', 'client'],
  s3: belowDoors,
  admin: [...belowDoors, 's3'],
  web: [...belowDoors, 's3', 'admin'],
  server: [...belowDoors, 's3', 'admin', 'web', 'tiers'],
  view: [...base, 'hash', 'client', 'operations', 'offline'],
  tui: [...base, 'hash', 'client', 'operations', 'view'],
  offline: [...belowDoors, 'client', 'operations'],
};

/** Pages of the console are built apart for browsers; they share the rules by which a cluster is judged. */
const pages = '^src/web/app/';

/** Has no imports, so code that also runs in browsers can use it. */
const adminTypes = '^src/client/admin/types\\.ts$';

const rules = Object.entries(ladder).flatMap(([room, allowed]) => [
  {
    name: `${room}-imports`,
    comment: `src/${room} may import only: ${allowed.join(', ') || 'nothing of ours'}`,
    severity: 'error',
    from: { path: `^src/${room}/`, pathNot: pages },
    to: { path: '^src/[^/]+/', pathNot: [room, ...allowed].map((name) => `^src/${name}/`) },
  },
  {
    name: `${room}-index-only`,
    comment: `other rooms import src/${room} through its index`,
    severity: 'error',
    from: { path: '^(src|commands)/', pathNot: [`^src/${room}/`, pages] },
    to: { path: `^src/${room}/`, pathNot: [`^src/${room}/index\\.ts$`, adminTypes] },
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
      comment: 'what offline reports is shown by view, which every command loads: the engine must not come with it',
      severity: 'error',
      from: { path: '^src/view/' },
      to: { path: '^src/offline/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'pages-take-pure-modules',
      severity: 'error',
      from: { path: pages },
      to: { path: '^src/', pathNot: [pages, '^src/operations/cluster/(cluster-state|prometheus)\\.ts$', adminTypes] },
    },
    {
      name: 'commands-import-user-side',
      severity: 'error',
      from: { path: '^commands/', pathNot: '^commands/server\\.ts$' },
      to: { path: '^src/[^/]+/', pathNot: '^src/(base|client|operations|view|tui|offline)/' },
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
