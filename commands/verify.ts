import { stat } from 'node:fs/promises';
import { plural, shell } from '../src/shared/base/index.js';
import { loadAdmin, type HealResultItem } from '../src/shared/client/index.js';
import { loadCluster } from '../src/cli/operations/index.js';
import { loadRescue, type VerifySummary, type ShardMismatch } from '../src/cli/offline/index.js';
import { argument, drivesAndSource, EXIT, Failure, ProgressCommand } from '../src/cli/framework/index.js';
import { formatSize, loadHealView, renderTable } from '../src/cli/views/index.js';

export default class Verify extends ProgressCommand<typeof Verify> {
  static override summary = 'Verify data integrity (bitrot and parity) and identify faulty drives.';
  static override description =
    'Checks every shard of every version against its bitrot checksum, and every stripe against its parity. The ' +
    'command is read-only.\n' +
    'With drive directories, reads the drives directly; no server may be using them. Add BUCKET/PREFIX after the ' +
    'drives to limit the check.\n' +
    'With ALIAS[/BUCKET[/PREFIX]], the running server performs a deep heal as a dry run. MinIO verifies only ' +
    'checksums; mts also verifies parity.\n' +
    'Exit status: 0 no problems found, 1 problems found or a drive of an erasure set was not specified, 130 ' +
    'interrupted.';
  static override usage = 'verify [FLAGS] ALIAS[/BUCKET[/PREFIX]] | DRIVE... [BUCKET/PREFIX]';
  static override args = {
    target: argument('ALIAS or drive directories; /data{1...4} expands to four drives', 'list'),
  };
  static override examples = [
    { description: 'Verify all drives of a stopped server.', command: '<%= config.bin %> verify /mnt/drive{1...4}' },
    { description: 'Verify one bucket on a running server.', command: '<%= config.bin %> verify myminio/photos' },
    {
      description: 'List the drives that have errors.',
      command:
        '<%= config.bin %> verify --json /mnt/drive{1...4} | jq -r \'select(.type == "summary") | .drives[] | select(.wrong > 0) | .path\'',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const words = await this.given();
    const [first = ''] = words;
    const isFolder = first.includes('{') || (await stat(first).catch(() => undefined)) !== undefined;
    if (!isFolder && words.length === 1 && this.location(first).kind === 'remote') return this.#server(first);
    await this.#drives(words);
  }

  async #drives(words: readonly string[]): Promise<void> {
    const { bucketsOf, openRescue, verifyDrives } = await loadRescue();
    const { drives, source } = await drivesAndSource(words);
    const rescue = await openRescue(drives);
    try {
      const summary = await verifyDrives(rescue, {
        ...source,
        signal: this.signal,
        onFailure: (path, error) => this.itemFailed(`Unable to finish listing a directory on \`${path}\`.`, error),
        onWrong: async (wrong) => {
          this.say({ status: 'error', type: 'version', ...wrong }, this.#line(wrong));
          await this.outputReady();
        },
      });
      for (const { path, remark } of rescue.strays)
        this.itemFailed(`Unable to identify drive \`${path}\`.`, new Error(remark));
      if (summary.versions === 0 && source.bucket !== undefined && !(await bucketsOf(rescue)).includes(source.bucket))
        throw new Failure(
          `Unable to verify \`${words.at(-1) ?? ''}\`.`,
          new Error('no bucket with that name was found on any drive'),
        );
      const isFine = summary.wrongVersions === 0 && summary.missing.length === 0;
      this.say(
        { status: isFine ? 'success' : 'error', type: 'summary', ...summary },
        this.flags.json ? undefined : await this.#text(summary, isFine),
      );
      if (!isFine) process.exitCode = EXIT.failed;
    } finally {
      await rescue.close();
    }
  }

  #line({ bucket, key, versionId, drives, isUnclear, verdict }: ShardMismatch): string {
    const name = `${bucket}/${key}${versionId === 'null' ? '' : ` version ${versionId}`}`;
    const states = drives.map(({ path, state }) => `${path} ${state}`);
    const unclear = isUnclear ? ['shards are inconsistent, and the corrupted shard cannot be identified'] : [];
    return `${verdict === 'lost' ? this.paint.bad('LOST') : this.paint.size('DAMAGED')} ${name}: ${[...states, ...unclear].join('; ')}`;
  }

  async #text(
    { drives, missing, versions, wrongVersions, bytes, unproven, tiered }: VerifySummary,
    isFine: boolean,
  ): Promise<string> {
    const rows = drives.map(({ path, set, slot, wrong, states }) => [
      path,
      `${set}${slot === undefined ? '' : `, drive ${slot + 1}`}`,
      String(states.ok ?? 0),
      ...(['corrupt', 'missing', 'outdated', 'unfit'] as const).map((state) => this.#count(states[state] ?? 0)),
      wrong === 0 ? this.paint.good('ok') : this.paint.bad('errors'),
    ]);
    const gone = missing.map(({ set, slots }) =>
      this.paint.bad(`Not specified: ${set}, drive ${slots.map((slot) => slot + 1).join(', ')}.`),
    );
    const note =
      unproven === 0
        ? []
        : [`${plural(unproven, 'version')} had no spare shards: checksums were verified, but parity could not be.`];
    const elsewhere =
      tiered === 0
        ? []
        : [`The data of ${plural(tiered, 'version')} is in a remote tier: only the metadata was verified.`];
    const verdict = isFine
      ? this.paint.good(`No problems found in ${plural(versions, 'version')}, ${formatSize(bytes)}.`)
      : this.paint.bad(`Problems found in ${wrongVersions} of ${plural(versions, 'version')}, ${formatSize(bytes)}.`);
    return [
      await renderTable(
        ['Drive', 'Position', 'Good', 'Corrupt', 'Missing', 'Outdated', 'Inconsistent', 'Result'],
        rows,
        {
          alignments: ['left', 'left', 'right', 'right', 'right', 'right', 'right', 'left'],
        },
      ),
      ...gone,
      ...note,
      ...elsewhere,
      verdict,
    ].join('\n');
  }

  #count(count: number): string {
    return count === 0 ? '0' : this.paint.bad(String(count));
  }

  async #server(text: string): Promise<void> {
    const location = this.location(text);
    if (location.kind === 'local')
      throw new Failure(`Unable to verify \`${text}\`.`, new Error('the target is neither a directory nor an alias'));
    const [{ Admin }, { runHeal }, view] = [await loadAdmin(), await loadCluster(), await loadHealView()];
    const admin = new Admin(location.s3);
    const path = [location.bucket, location.key].filter((part) => part !== '').join('/');
    const settings = { recursive: true, dryRun: true, remove: false, scanMode: 2 } as const;
    const run = await runHeal(admin, path, settings, { force: false, signal: this.signal }).catch((error: unknown) => {
      throw new Failure(`Unable to verify \`${text}\`.`, error);
    });
    const forget = this.onInterrupt(() =>
      admin.stopHeal(path).then(
        () => undefined,
        () => undefined,
      ),
    );
    const wrongOf = new Map<string, number>();
    let [items, wrong] = [0, 0];
    let step = await run.items.next();
    for (; step.done !== true; step = await run.items.next()) {
      for (const item of step.value) {
        items++;
        if (view.wasHealthy(item)) continue;
        wrong++;
        for (const { endpoint = '' } of badDrives(item)) wrongOf.set(endpoint, (wrongOf.get(endpoint) ?? 0) + 1);
        this.say(
          { ...view.healItemObject(item), status: 'error' },
          `${this.paint.size('DAMAGED')} ${view.healItemName(item)}: ${[...badDrives(item).map(({ endpoint = '', state }) => `${endpoint} ${state}`), ...(item.detail === undefined || item.detail === '' ? [] : [item.detail])].join('; ')}`,
        );
        await this.outputReady();
      }
    }
    forget();
    if (step.value.detail !== '')
      throw new Failure(`Unable to verify all of \`${text}\`.`, new Error(step.value.detail));
    const drives = [...wrongOf].map(([endpoint, count]) => `${endpoint}: ${plural(count, 'version')} with problems`);
    const sentence =
      wrong === 0
        ? this.paint.good(`No problems found in ${plural(items, 'item')}.`)
        : this.paint.bad(`Problems found in ${wrong} of ${plural(items, 'item')}.`);
    const remedy = shell`Nothing was changed. To repair them, run: mts admin heal -r --scan deep ${text}`;
    this.say(
      { status: wrong === 0 ? 'success' : 'error', type: 'summary', items, wrong, drives: Object.fromEntries(wrongOf) },
      [...drives, sentence, ...(wrong === 0 ? [] : [remedy])].join('\n'),
    );
    if (wrong > 0) process.exitCode = EXIT.failed;
  }
}

function badDrives({ before }: HealResultItem) {
  return (before.drives ?? []).filter(({ state }) => state !== 'ok');
}
