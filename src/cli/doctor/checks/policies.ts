/** Checks of policies that grant less than they do on MinIO, and of the setting that restores MinIO's evaluation. */
import type { S3, ServerInfo } from '../../../shared/client/index.js';
import type { NarrowedPolicy } from '../../../shared/policy/index.js';
import { shell, type Finding } from '../finding.js';
import { mtsReport } from '../requests.js';

interface Report {
  readonly policies: readonly NarrowedPolicy[];
  /** The number of affected policies that the requester may not read. */
  readonly hidden: number;
}

export async function checkPolicies(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  const alias = s3.alias.name;
  // A server without this call, such as MinIO, evaluates policies as MinIO does, so there is nothing to report.
  const { policies = [], hidden = 0 } = (await mtsReport<Report>(s3, 'narrowed-policies', signal)) ?? {};
  const findings = policies.map(({ kind, name, narrowings }): Finding => ({
    check: 'policies',
    severity: 'warning',
    subject: name,
    problem: `the ${kind === 'policy' ? kind : `${kind} policy`} grants less than on MinIO`,
    advice: `${narrowings.map(({ text }) => text).join('. ')}.`,
    command: editCommand(alias, kind, name),
  }));
  if (hidden === 0) return findings;
  return [
    ...findings,
    {
      check: 'policies',
      severity: 'warning',
      subject: alias,
      problem: `policies that you may not read grant less than on MinIO: ${hidden}`,
      advice: 'Run the check with admin:ListUserPolicies, admin:ListServiceAccounts and s3:GetBucketPolicy.',
      command: shell`mts doctor ${alias}`,
    },
  ];
}

function editCommand(alias: string, kind: NarrowedPolicy['kind'], name: string): string {
  const bucket = `${alias}/${name}`;
  switch (kind) {
    case 'policy':
      return shell`mts admin policy info ${alias} ${name} --policy-file policy.json && vi policy.json && mts admin policy create ${alias} ${name} policy.json`;
    case 'access key':
      return shell`mts admin user svcacct info --policy ${alias} ${name} > policy.json && vi policy.json && mts admin accesskey edit ${alias} ${name} --policy policy.json`;
    case 'bucket':
      return shell`mts anonymous get-json ${bucket} > policy.json && vi policy.json && mts anonymous set-json policy.json ${bucket}`;
  }
}

export function checkPolicyEvaluation({ servers }: ServerInfo): Finding[] {
  return (servers ?? [])
    .filter((server) => server.minio_env_vars?.['MTS_POLICY_EVALUATION']?.trim().toLowerCase() === 'minio')
    .map(({ endpoint }) => ({
      check: 'policy-evaluation',
      severity: 'warning',
      subject: endpoint,
      problem: 'MTS_POLICY_EVALUATION=minio is set, so policies can grant more than they say',
      advice: 'Correct the policies that the check "policies" names, then unset the variable and restart the node.',
      command: "sed -i '/^MTS_POLICY_EVALUATION=/d' /etc/default/mts && systemctl restart mts",
    }));
}
