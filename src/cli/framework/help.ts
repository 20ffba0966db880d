/** The help of `mts` itself groups the commands by task. oclif loads this as its `helpClass`. */
import { Help } from '@oclif/core';

const GROUPS: Readonly<Record<string, string>> = {
  'EVERYDAY COMMANDS': 'alias ls cp mirror mv rm cat mb rb server',
  'FIND AND INSPECT OBJECTS': 'find du tree stat diff head sql watch',
  'UPLOAD, SHARE AND RESTORE': 'put get pipe share undo',
  'CONFIGURE BUCKETS': 'version ilm retention legalhold encrypt quota tag anonymous cors website event replicate',
  'ADMINISTER A SERVER': 'apply export admin idp batch',
  'MONITOR A CLUSTER': 'cluster dashboard doctor ready ping perf',
  'REPAIR AND MIGRATE': 'heal format verify rescue inspect convert config',
  'SET UP THE SHELL': 'autocomplete',
};

export default class GroupedHelp extends Help {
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
