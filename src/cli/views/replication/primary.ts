/**
 * The primary site and its followers as text. In a site replication, the followers copy identities and bucket settings
 * from the primary. A promotion makes another site the primary, and starts a new numbered term.
 */
import { plural, sanitize, shell } from '../../../shared/base/index.js';
import type { FollowerStatus, PrimaryStatus, PromotionPlan, ItemDifference } from '../../../shared/client/index.js';
import { formatRoughDuration } from '../output/short-time.js';

function lagText({ online, lagChanges, copiedSecondsAgo, heldAccounts, error }: FollowerStatus): string {
  const copied =
    copiedSecondsAgo === null ? 'lag unknown' : `copied ${formatRoughDuration(copiedSecondsAgo * 1000)} ago`;
  return [
    !online && 'offline',
    lagChanges === null ? copied : `${plural(lagChanges, 'change')} behind`,
    heldAccounts > 0 && `${plural(heldAccounts, 'account')} disabled only there`,
    error !== undefined && 'not copying',
  ]
    .filter((part) => part !== false)
    .join(', ');
}

const primaryText = ({ name, term, online }: PrimaryStatus): string =>
  name === '' ? 'none' : `${name} (term ${term}${online ? '' : ', offline'})`;

/**
 * The primary and each follower's lag in one sentence for `cluster status`. It omits the details of any problem,
 * because that command lists them separately as warnings.
 */
export function primarySentence(status: PrimaryStatus): string {
  const lags = status.name === '' ? [] : status.followers.map((one) => `${one.name}: ${lagText(one)}`);
  return sanitize(`${[`Primary site: ${primaryText(status)}`, ...lags].join('; ')}.`);
}

const differenceLines = (differences: readonly ItemDifference[]): string[] =>
  differences.flatMap(({ item, states }) => [
    `  ${item}`,
    ...Object.entries(states).map(([site, text]) => `    ${site}: ${text}`),
  ]);

export function primaryLines(status: PrimaryStatus): string[] {
  const { name, followers, problem, differences, saved } = status;
  return [
    `Primary: ${primaryText(status)}`,
    ...(name === '' ? [] : followers).flatMap((one) => [
      `Follower ${one.name}: ${lagText(one)}`,
      ...(one.error === undefined ? [] : [`  ${one.error}`]),
      ...(one.online || problem !== undefined
        ? []
        : [
            '  It catches up when it returns. If it is lost, remove it:',
            shell`  mts admin replicate remove ${name} ${one.name} --force`,
          ]),
    ]),
    ...(problem === undefined ? [] : [`Problem: ${problem.reason}:`, `  ${problem.command}`]),
    ...(differences.length === 0 ? [] : ['Differences:', ...differenceLines(differences)]),
    ...saved.flatMap(({ site, command, changes }) => [
      `Saved: when site ${site} began to copy the new primary, it differed in this:`,
      ...differenceLines(changes),
      'Repeat the changes that must stay, then clear the list:',
      `  ${command}`,
    ]),
  ];
}

export function promotionPlanText({ site, primary, term, offline, differences }: PromotionPlan): string {
  const role =
    primary === site
      ? `Site ${site} becomes the primary, in term ${term}.`
      : `Site ${primary} runs MinIO and stays the primary. Site ${site} takes over SSH keys, CORS and public access blocks.`;
  return [
    role,
    ...offline.map(
      (name) =>
        `Site ${name} is offline. When it returns, it saves the changes that ${primary} lacks, and undoes them.`,
    ),
    ...(differences.length === 0
      ? []
      : [`These become as on ${primary}; each site saves what it had:`, ...differenceLines(differences)]),
    ...(offline.length + differences.length === 0
      ? []
      : ['The exception: a user or access key that is disabled on one site is then disabled on every site.']),
  ]
    .map((line) => sanitize(line))
    .join('\n');
}
