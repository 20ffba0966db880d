/** oclif's `helpClass`. The help of `mts` groups the commands by task, and that of a command ends with the global flags. */
import { CommandHelp, Help, type Command } from '@oclif/core';
import { usageOf } from './command/usage.js';

const GROUPS: Readonly<Record<string, string>> = {
  'EVERYDAY COMMANDS': 'alias ls cp mirror mv rm cat mb rb server',
  'FIND AND INSPECT OBJECTS': 'find du tree stat diff head sql watch',
  'UPLOAD, SHARE AND RESTORE': 'put get pipe share undo',
  'CONFIGURE BUCKETS': 'version ilm retention legalhold encrypt quota tag anonymous cors website event replicate',
  'ADMINISTER A SERVER': 'apply export admin drive node idp batch',
  'MONITOR A CLUSTER': 'cluster dashboard doctor ready ping perf',
  'REPAIR AND MIGRATE': 'heal format verify rescue inspect convert config',
  'SET UP THE SHELL': 'autocomplete',
};

const SECTIONS = ['USAGE', 'ARGUMENTS', 'FLAGS', 'EXAMPLES', 'DESCRIPTION', 'ALIASES'];

const isGlobal = ({ helpGroup }: Command.Flag.Any): boolean => helpGroup === 'GLOBAL';

class OwnFlagsFirst extends CommandHelp {
  protected override defaultUsage(): string {
    return usageOf(this.command.id, this.command);
  }

  /** oclif would repeat the summary, which is the first line of the help. */
  protected override description(): string | undefined {
    return this.command.description && this.wrap(this.command.description);
  }

  protected override sections(): ReturnType<CommandHelp['sections']> {
    const all = super.sections();
    const part = (name: string, hasGlobalFlags: boolean): typeof all =>
      all
        .filter(({ header }) => header === name)
        .map(({ header, generate }) => ({
          header,
          generate: (data, title) =>
            generate({ ...data, flags: data.flags.filter((flag) => isGlobal(flag) === hasGlobalFlags) }, title),
        }));
    return [...SECTIONS.flatMap((name) => part(name, false)), ...part('FLAGS', true)];
  }
}

export default class GroupedHelp extends Help {
  protected override CommandHelpClass = OwnFlagsFirst;

  protected override async showRootHelp(): Promise<void> {
    if (this.opts.all) return super.showRootHelp();
    const width = Math.max(...Object.values(GROUPS).flatMap((names) => names.split(' ').map(({ length }) => length)));
    this.log(`${this.formatRoot()}\n`);
    for (const [title, names] of Object.entries(GROUPS)) {
      const rows = names
        .split(' ')
        .map((name) => [
          name.padEnd(width),
          this.config.findCommand(name)?.summary ?? this.config.findTopic(name)?.description,
        ]);
      this.log(`${this.section(title, this.renderList(rows, { indentation: 2 }))}\n`);
    }
    this.log('Run `mts COMMAND --help` for its flags, examples and subcommands.');
  }
}
