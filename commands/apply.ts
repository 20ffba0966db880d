import { Flags } from '@oclif/core';
import { AdminCommand, argument, failWith } from '../src/cli/framework/index.js';
import { loadProvisioningView } from '../src/cli/views/index.js';
import { plural, UsageError, type Confirmed } from '../src/shared/base/index.js';
import type { Plan } from '../src/shared/provision/index.js';

const EXIT_DIFFERS = 2;

export default class Apply extends AdminCommand<typeof Apply> {
  static override summary = 'Make the buckets, policies, users, groups and access keys of a server match a file.';
  static override description =
    'The file is YAML or JSON; see docs/guides/provisioning.md, or start with mts export. It is validated completely ' +
    'before anything changes. What it does not mention stays, and no bucket is ever deleted. Write secrets as ' +
    '$(env:NAME) or $(file:PATH). After an interruption, run the command again. A server that starts with the ' +
    'file makes the same changes, except those that need a confirmation.\n\n' +
    `Exit status: 0 success, 1 failure, ${EXIT_DIFFERS} the server differs from the file (with --exit-code), 130 interrupted.`;
  static override args = { target: argument('ALIAS'), file: argument('the file, or - for standard input') };
  static override flags = {
    'dry-run': Flags.boolean({ description: 'print the differences without changing anything' }),
    'exit-code': Flags.boolean({ description: `with --dry-run, exit with ${EXIT_DIFFERS} if there are differences` }),
    prune: Flags.boolean({
      description: 'remove the users, groups, policies and access keys that the file does not mention',
    }),
    yes: Flags.boolean({
      char: 'y',
      description:
        'confirm removals, changes that can expire, lock or publish existing objects, enabling accounts, and retired secret keys',
    }),
  };
  static override examples = [
    { description: 'Apply a file.', command: '<%= config.bin %> apply local storage.yaml' },
    {
      description: 'Detect changes that were made by hand.',
      command: '<%= config.bin %> apply --dry-run --exit-code --prune local storage.yaml',
    },
  ];

  async run(): Promise<void> {
    const [alias = '', path = ''] = await this.givenNonEmpty();
    const { 'dry-run': dryRun, 'exit-code': detectsDrift, prune } = this.flags;
    if (detectsDrift && !dryRun) throw new UsageError('--exit-code requires --dry-run.');
    const { applyPlan, connect, makePlan, readProvisioningFile } = await import('../src/shared/provision/index.js');
    const file = await readProvisioningFile(path, process.env);
    const target = await connect(this.wholeServer(alias));
    const compare = (): Promise<Plan> => makePlan(target, file, { prunes: prune, wait: this.peerWait });
    const plan = await compare();
    const { changes } = plan;
    const { changeText } = await loadProvisioningView();
    for (const change of changes)
      this.say({ status: 'success', type: 'change', ...change }, changeText(change, this.paint));
    const replaced = changes.flatMap(({ action, kind, name, fields }) =>
      action === 'update' && kind === 'user' && fields.some(({ field }) => field === 'secretKey')
        ? `The secret key of user ${name} differs from the file, and is replaced by the one in the file. To keep a secret key that its user sets, delete secretKey from the entry.`
        : [],
    );
    const expected = dryRun && plan.refusal ? [`These credentials cannot apply the file. ${plan.refusal.message}`] : [];
    for (const message of [...plan.warnings, ...replaced, ...expected])
      this.note({ type: 'warning', message }, `mts: ${message}`);
    if (!dryRun) {
      if (plan.refusal !== undefined) throw plan.refusal;
      const confirmed = await this.#confirmed(plan, compare);
      await applyPlan(target, file, confirmed, () => this.signal.throwIfAborted()).catch(
        failWith(`Unable to apply all of ${file.name}; remove the cause and run the command again.`),
      );
    }
    const count = plural(changes.length, 'change');
    const result = dryRun ? `Dry run: ${count} to make.` : `Made ${count}.`;
    this.say(
      { status: 'success', type: 'summary', dryRun, changes: changes.length },
      changes.length > 0 ? result : `No changes: ${alias} matches ${file.name}.`,
    );
    if (detectsDrift && changes.length > 0) this.exit(EXIT_DIFFERS);
  }

  #confirmed(plan: Plan, read: () => Promise<Plan>): Promise<Confirmed<Plan>> {
    const [first, ...others] = plan.changes.filter(({ confirmation }) => confirmation !== undefined);
    return this.confirm(plan, {
      question: first && 'Make these changes?',
      declined: 'Nothing was changed.',
      unasked: new UsageError(
        `Nothing was changed, because a confirmation is needed for ${first?.kind} ${first?.name}${others.length > 0 ? ` and ${others.length} more` : ''}.`,
        'Review the changes, then confirm them with --yes.',
      ),
      recheck: { read, shown: ({ changes }) => changes },
    });
  }
}
