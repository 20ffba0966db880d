/** Log warnings about policies that may not do what their authors expect. */
import { createHash } from 'node:crypto';
import { tryParseJson, type Log } from '../base/index.js';
import { narrowingsOf } from './narrowings.js';
import { isPublic, parseEachStatement } from './policy.js';
import type { Rules } from './variables.js';

/** Called for each policy that is loaded or stored. `subject` names it: `policy "readers"`. */
export type PolicyListener = (subject: string, document: unknown, kind?: 'bucket' | 'session') => void;

/**
 * The limit for each of three kinds of warnings: about `aws:SourceIp`, about an Allow for a named principal, and about
 * session policies that grant less than on MinIO.
 */
const WARNINGS_MAX = 20;
/** After warning about this many policy versions, `narrowingWarning` forgets them all and may repeat a warning. */
const REMEMBERED_MAX = 10_000;

interface WarningSettings {
  readonly policyRules: Rules;
  /** undefined if MTS_TRUSTED_PROXIES is not set. */
  readonly trustedProxies: readonly string[] | undefined;
}

export function policyWarnings(log: Log, { policyRules, trustedProxies }: WarningSettings): PolicyListener {
  const listeners = [
    narrowingWarning(log, policyRules),
    namedAllowWarning(log),
    ...(trustedProxies === undefined ? [sourceIpWarning(log)] : []),
  ];
  return (subject, document, kind) => {
    if (document !== undefined) for (const listener of listeners) listener(subject, document, kind);
  };
}

const textOf = (document: unknown): string =>
  document instanceof Uint8Array ? Buffer.from(document).toString() : JSON.stringify(document);

/** Warns once for each version of a policy that grants less than it does on MinIO. */
function narrowingWarning(log: Log, rules: Rules): PolicyListener {
  const warned = new Set<string>();
  let sessions = 0;
  return (subject, document, kind) => {
    if (kind === 'session' && sessions >= WARNINGS_MAX) return;
    const id = createHash('sha256')
      .update(subject + textOf(document))
      .digest('base64');
    const narrowings = warned.has(id) ? [] : narrowingsOf(document, kind === 'bucket');
    if (narrowings.length === 0) return;
    if (warned.size >= REMEMBERED_MAX) warned.clear();
    warned.add(id);
    if (kind === 'session') sessions++;
    const grants =
      rules === 'aws' ? 'grants less than on MinIO' : 'will grant less once MTS_POLICY_EVALUATION is unset';
    log.warn(`${subject} ${grants}. ${narrowings.map(({ text }) => text).join('. ')}`);
  };
}

/**
 * Warns once for each bucket whose policy has an Allow for a named principal. Such a statement is not refused, because
 * MinIO accepts it and applications store it.
 */
function namedAllowWarning(log: Log): PolicyListener {
  const warned = new Set<string>();
  return (subject, document, kind) => {
    if (kind !== 'bucket' || warned.has(subject) || warned.size >= WARNINGS_MAX) return;
    const statements = parseEachStatement(tryParseJson(textOf(document)), true);
    const position = statements.findIndex((one) => one?.isDeny === false && !isPublic({ statements: [one] }));
    if (position < 0) return;
    warned.add(subject);
    log.warn(
      `Statement[${position}] of ${subject} has no effect: as on MinIO, an Allow in a bucket policy applies only to ` +
        'anonymous requests. Attach a policy to the users that it names instead',
    );
  };
}

/**
 * Warns once for each policy that uses `aws:SourceIp`, because without trusted proxies the server cannot tell a
 * client's address from a proxy's.
 */
function sourceIpWarning(log: Log): PolicyListener {
  const warned = new Set<string>();
  return (subject, document) => {
    if (warned.has(subject) || warned.size >= WARNINGS_MAX || !textOf(document).includes('aws:SourceIp')) return;
    warned.add(subject);
    log.warn(
      `${subject} uses aws:SourceIp, but MTS_TRUSTED_PROXIES is not set: a request must satisfy the policy with its ` +
        'connection address and with every forwarded address (X-Forwarded-For). Set MTS_TRUSTED_PROXIES to the ' +
        'addresses of your trusted proxies, or to "none" if clients connect directly',
    );
  };
}
