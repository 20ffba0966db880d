import { writeFile } from 'node:fs/promises';
import { Flags } from '@oclif/core';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';

export default class AdminPolicyInfo extends AdminCommand<typeof AdminPolicyInfo> {
  static override summary = 'Show an IAM policy.';
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS'),
    policy: argument('policy name'),
  };
  static override flags = {
    'policy-file': Flags.string({ char: 'f', description: 'also write the policy document to this file' }),
  };
  static override examples = [
    { description: 'Show a policy document.', command: '<%= config.bin %> admin policy info local readwrite' },
  ];

  async run(): Promise<void> {
    const [target = '', policy = ''] = await this.given();
    const { policies } = await this.identities(target);
    const policyInfo = await policies.info(policy).catch(failWith('Unable to fetch the policy.'));
    const { 'policy-file': file } = this.flags;
    if (file !== undefined) await writeFile(file, `${JSON.stringify(policyInfo.Policy, undefined, 2)}\n`);
    this.document(this.flags.json ? { status: 'success', policy, policyInfo, isGroup: false } : policyInfo);
  }
}
