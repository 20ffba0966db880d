/** Without trusted proxies the server cannot tell a client's address from a proxy's, and operators must learn of it. */
import type { Log } from '../../base/index.js';

/** Called for each policy that is loaded or stored. `subject` names it: `policy "readers"`. */
export type PolicyListener = (subject: string, document: unknown) => void;

/** More warnings would add nothing. */
const WARNINGS_MAX = 20;

/** Warns once for each policy that uses `aws:SourceIp`. For servers without MTS_TRUSTED_PROXIES. */
export function sourceIpWarning(log: Log): PolicyListener {
  const warned = new Set<string>();
  return (subject, document) => {
    if (document === undefined || warned.has(subject) || warned.size >= WARNINGS_MAX) return;
    const text = document instanceof Uint8Array ? Buffer.from(document).toString() : JSON.stringify(document);
    if (!text.includes('aws:SourceIp')) return;
    warned.add(subject);
    log.warn(
      `${subject} uses aws:SourceIp, but MTS_TRUSTED_PROXIES is not set: a request must satisfy the policy with its ` +
        'connection address and with every forwarded address (X-Forwarded-For). Set MTS_TRUSTED_PROXIES to the ' +
        'addresses of your trusted proxies, or to "none" if clients connect directly',
    );
  };
}
