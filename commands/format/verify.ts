import { Flags } from '@oclif/core';
import { completeArguments, inspectLocations, layoutArguments, verifyLayout } from '../../src/cli/offline/index.js';
import { AdminCommand, argument, EXIT, formatFlags, sourceAccess } from '../../src/cli/framework/index.js';
import { verifyText } from '../../src/cli/views/index.js';

export default class FormatVerify extends AdminCommand<typeof FormatVerify> {
  static override summary = 'Verify that a server would start with the format of the given drives.';
  static override description =
    'Accepts the same arguments as `mts server`, inspects the drives and prints the messages that the server ' +
    'would print. The command is read-only.\n' +
    'Drives on other nodes are not checked unless --from specifies a peer that can read them. If the arguments are ' +
    'the local directories of a cluster in MINIO_VOLUMES, that cluster is verified. ' +
    'The variables of the server apply, also those in /etc/default/minio and MINIO_CONFIG_ENV_FILE.\n' +
    'Exit status: 0 the server would start, 1 it would not.';
  static override args = {
    drive: argument('drive arguments, as for `mts server`', 'list'),
  };
  static override flags = {
    layout: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'drive arguments as a single string, instead of positional arguments',
    }),
    address: Flags.string({
      description: 'HOST:PORT or :PORT that the server listens on [default: :9000, env MINIO_ADDRESS]',
    }),
    from: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'peer that can read the drives of other nodes: ALIAS, host or user@host:/path',
    }),
    ...formatFlags,
  };
  static override examples = [
    {
      description: 'Check whether a server would start.',
      command: '<%= config.bin %> format verify /mnt/drive{1...4}',
    },
    {
      description: 'Check one of three nodes, reading the others over SSH.',
      command:
        "<%= config.bin %> format verify --from root@192.168.2.151 --from root@192.168.2.187 'http://192.168.2.{151...153}/minio-export{1...2}'",
    },
  ];

  async run(): Promise<void> {
    const layout = this.flags.layout ?? [];
    const given = layout.length > 0 ? layoutArguments(layout) : await this.given();
    const args = await completeArguments(given, process.env);
    const seen = await inspectLocations(this.flags.from ?? [], sourceAccess(this, this.flags, args));
    const report = await verifyLayout({
      args,
      address: this.flags.address,
      seen: seen.flatMap(({ observations }) => observations),
      environment: process.env,
    });
    this.say(
      { status: report.wouldStart ? 'success' : 'error', ...report },
      this.flags.json ? undefined : await verifyText(report, this.paint, this.terminal.columns),
    );
    if (!report.wouldStart) this.exit(EXIT.failed);
  }
}
