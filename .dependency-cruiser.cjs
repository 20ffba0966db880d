// The dependency rules of docs/internals/architecture.md. Its tables give the order: each row imports only those above it.
const { readFileSync } = require('node:fs');

const page = readFileSync(`${__dirname}/docs/internals/architecture.md`, 'utf8');
const modules = page.match(/(?<=^\| `)(?:shared|engine|server|cli)\/\w+(?=`)/gm);

/** The files and directories of the store, from the first column of its table. */
const storeParts = page
  .slice(page.indexOf('### Parts of the store'), page.indexOf('## Libraries and own code'))
  .match(/(?<=^\| )`[^|]+/gm)
  .flatMap((cell) => cell.match(/(?<=`)[\w./-]+(?=`)/g));
const inStore = (parts) => `^src/engine/store/(${parts.join('|')})`;

/** The console's pages are built separately, for browsers. */
const pages = '^src/server/console/app/';

/** These files also run in browsers, so they are imported without their module's index. */
const portable =
  '^src/shared/(health/|space/|(base/(error-text|errors|parallel|sanitize|shell|sizes|values|wildcard)|bucket/anonymous|history/events|client/(admin/heal-results|admin/(job-|data-|maintenance-|primary-)?types|identities/simulation))\\.ts$)';

/** The package's entry point starts the server in a thread, without loading it. */
const embedded = '^src/server/main/embedded/index\\.ts$';

const forbid = (name, from, to) => ({ name, severity: 'error', from, to });

module.exports = {
  forbidden: [
    forbid('shared-imports-no-other-part', { path: '^src/shared/' }, { path: '^(commands|src/(?!shared/))' }),
    forbid(
      'engine-imports-only-shared',
      { path: '^src/engine/' },
      { path: '^(commands|src/(server|cli|shared/client))/' },
    ),
    forbid('server-imports-no-cli', { path: '^src/server/' }, { path: '^(commands|src/cli)/' }),
    forbid(
      'source-is-in-a-listed-module',
      {},
      { path: '^src/', pathNot: `^src/(index\\.ts$|(${modules.join('|')})/)` },
    ),
    ...modules.map((name, index) =>
      forbid(
        `${name}-imports-only-earlier-modules`,
        { path: `^src/${name}/` },
        { path: '^(src|commands)/', pathNot: `^src/(${modules.slice(0, index + 1).join('|')})/` },
      ),
    ),
    forbid('store-file-is-in-a-listed-part', {}, { path: '^src/engine/store/', pathNot: inStore(storeParts) }),
    ...storeParts.map((name, index) =>
      forbid(
        `store-${name}-imports-only-earlier-parts`,
        { path: inStore([name]) },
        { path: '^src/engine/store/', pathNot: inStore(storeParts.slice(0, index + 1)) },
      ),
    ),
    forbid(
      'modules-are-imported-through-their-index',
      { path: '^(src/\\w+/\\w+/|src/index|commands/)' },
      { path: '^src/', pathNot: ['^$1', '^src/\\w+/\\w+/index\\.ts$', portable, embedded] },
    ),
    forbid('no-cycles', {}, { circular: true }),
    forbid(
      'commands-start-without-the-engine',
      { path: '^(commands|src/cli/(operations|views|framework|dashboard))/', pathNot: '^commands/server\\.ts$' },
      { path: '^src/(engine|server)/' },
    ),
    forbid(
      'views-and-framework-import-only-types-of-offline-commands',
      { path: '^src/cli/(views|framework)/' },
      { path: '^src/cli/(offline|doctor)/', dependencyTypesNot: ['type-only'] },
    ),
    forbid(
      'browser-code-imports-only-portable-files',
      { path: [pages, portable] },
      { path: '^src/', pathNot: [pages, portable] },
    ),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: 'src/shared/[^/]+/assembly' },
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default'] },
  },
};
