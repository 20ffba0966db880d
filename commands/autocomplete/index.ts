import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Flags } from '@oclif/core';
import {
  argument,
  completionFile,
  completionScripts,
  EXIT_HELP,
  MtsCommand,
  shellOf,
  SHELLS,
} from '../../src/cli/framework/index.js';

export default class Autocomplete extends MtsCommand<typeof Autocomplete> {
  static override summary = 'Set up shell completion for commands, files, aliases, buckets and object keys.';
  static override description = `Writes the completion script and prints instructions for loading it. ${EXIT_HELP}`;
  static override args = {
    shell: argument('bash, zsh or powershell [default: your shell]', 'optional'),
  };
  static override flags = {
    'refresh-cache': Flags.boolean({ char: 'r', description: 'regenerate the completion script only' }),
  };
  static override examples = [
    {
      description: 'Enable completion in new bash sessions.',
      command: '<%= config.bin %> autocomplete bash && <%= config.bin %> autocomplete script bash >> ~/.bashrc',
    },
  ];

  async run(): Promise<void> {
    const [given] = await this.given();
    for (const shell of SHELLS) {
      const file = completionFile(this.config.cacheDir, shell);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, completionScripts[shell]);
    }
    if (this.flags['refresh-cache']) return;
    const shell = shellOf(given, this.config.shell);
    const profile = { bash: '~/.bashrc', zsh: '~/.zshrc', powershell: '$PROFILE' }[shell];
    const command = `mts autocomplete script ${shell} >> ${profile}`;
    this.say(
      { status: 'success', shell, file: completionFile(this.config.cacheDir, shell), command },
      `Run this once, then open a new terminal:\n\n  ${command}\n`,
    );
  }
}
