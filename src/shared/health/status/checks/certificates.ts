/** The health check `certificate`: TLS certificates that have expired or soon will. */
import { shell } from '../../../base/shell.js';
import type { CertificateView } from '../cluster-views.js';
import { namesPhrase, phrase } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { byCause } from './subjects.js';

const DAY_MS = 86_400_000;
/** ACME clients renew 30 days before expiry, so a certificate with only this much left has failed to renew. */
const WARNING_MS = 21 * DAY_MS;
const CRITICAL_MS = 7 * DAY_MS;

interface ServedCertificate extends Pick<CertificateView, 'leftMs'> {
  /** `host:port`. */
  readonly endpoint: string;
  /** The expiry time. Absent if the TLS client rejected the certificate as expired, and so could not read the date. */
  readonly expires?: string;
}

export function certificateProblems(context: ProblemContext): Problem[] {
  const served = context.state.nodes.flatMap(({ endpoint, certificate }) =>
    certificate === undefined ? [] : { endpoint, ...certificate },
  );
  return expiryProblems(served, context);
}

export function expiryProblems(
  served: readonly ServedCertificate[],
  context: Pick<ProblemContext, 'namesShown' | 'isPerSubject'>,
): Problem[] {
  const due = served.filter(({ leftMs }) => leftMs < WARNING_MS).sort((a, b) => a.leftMs - b.leftMs);
  return byCause(due, context, ({ leftMs }) => `${leftMs <= 0} ${leftMs < CRITICAL_MS}`).map((group) => {
    const [{ endpoint, expires, leftMs }] = group;
    const subjects = group.map((one) => one.endpoint);
    const certificate =
      context.isPerSubject === true
        ? phrase('theCertificate')
        : phrase('certificateOf', { names: namesPhrase(subjects, context.namesShown) });
    const cause = phrase(leftMs > 0 ? 'expiresOn' : expires === undefined ? 'hasExpired' : 'expiredOn', {
      certificate,
      date: expires?.slice(0, 'YYYY-MM-DD'.length) ?? '',
    });
    const address = /:\d+$/.test(endpoint) ? endpoint : `${endpoint}:443`;
    const command = shell`openssl s_client -connect ${address} < /dev/null | openssl x509 -noout -enddate`;
    return problem(leftMs < CRITICAL_MS ? 'critical' : 'warning', cause, command, {
      subjects,
      effects: [phrase(leftMs > 0 ? 'clientsWillRefuse' : 'clientsRefuse')],
      remedy: phrase('renewCertificate'),
    });
  });
}
