import { Args, Config } from '@oclif/core';
import { completionFile, EXIT_HELP, MtsCommand, shellOf, SHELLS } from '../../src/view/index.js';

export default class AutocompleteScript extends MtsCommand<typeof AutocompleteScript> {
  static override summary = 'Print the shell profile line that loads shell completion.';
  static override description = EXIT_HELP;
  static override hidden = true;
  static override args = {
    shell: Args.string({ description: 'bash, zsh or powershell', options: SHELLS, ignoreStdin: true }),
  };

  async run(): Promise<void> {
    const [given] = await this.given(0, 1);
    // `this.config` lacks the directories and the shell; only the framework's own Config has them.
    const config = await Config.load(this.config.root);
    const shell = shellOf(given, config.shell);
    const file = completionFile(config.cacheDir, shell);
    if (shell === 'powershell') return this.print(`. ${file}`);
    const variable = `MTS_AC_${shell.toUpperCase()}_SETUP_PATH`;
    this.print(`\n${variable}=${file} && test -f $${variable} && source $${variable}; # mts autocomplete setup`);
  }
}
