import { Config } from '@oclif/core';
import { argument, completionFile, EXIT_HELP, MtsCommand, shellOf } from '../../src/cli/framework/index.js';

export default class AutocompleteScript extends MtsCommand<typeof AutocompleteScript> {
  static override summary = 'Print the shell profile line that loads shell completion.';
  static override description = EXIT_HELP;
  static override hidden = true;
  static override args = {
    shell: argument('bash, zsh or powershell', 'optional'),
  };

  async run(): Promise<void> {
    const [given] = await this.given();
    // For a fast start, commands get a minimal `this.config` without `cacheDir` and `shell`. Load oclif's full
    // configuration, which has both.
    const config = await Config.load(this.config.root);
    const shell = shellOf(given, config.shell);
    const file = completionFile(config.cacheDir, shell);
    if (shell === 'powershell') return this.print(`. '${file.replaceAll("'", "''")}'`);
    const variable = `MTS_AC_${shell.toUpperCase()}_SETUP_PATH`;
    this.print(`\n${variable}=${file} && test -f $${variable} && source $${variable}; # mts autocomplete setup`);
  }
}
