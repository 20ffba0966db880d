/** Metrics authentication: a JWT signed with an identity's secret key, as from `mc admin prometheus generate`. */
import type { IncomingMessage } from 'node:http';
import type { Clock } from '../../../shared/base/index.js';
import { clientOf } from '../../../shared/net/index.js';
import { explain } from '../../../shared/policy/index.js';
import type { Authority, Requester } from '../../iam/index.js';
import { AuthorizationContext, parseTarget, S3Error } from '../../s3/index.js';
import { decodeJwt, verifyJwt } from '../../../shared/encoding/index.js';

const ISSUER = 'prometheus';

/** @throws S3Error AccessDenied */
export async function checkMetricsToken(
  message: IncomingMessage,
  authority: Authority,
  clock: Clock,
  onAuthenticated: (who: Requester) => void,
): Promise<void> {
  const [, token = ''] = /^Bearer ([\w-]+\.[\w-]+\.[\w-]+)$/.exec(message.headers.authorization ?? '') ?? [];
  const { sub } = decodeJwt(token);
  if (typeof sub !== 'string') throw invalidToken();
  const secretKey = await authority.findSecret(sub);
  if (secretKey === undefined) throw invalidToken();
  const { iss, exp } = verifyJwt(token, secretKey, ['HS512']) ?? {};
  if (iss !== ISSUER || typeof exp !== 'number' || exp * 1000 < clock.now()) throw invalidToken();
  const who = authority.requester(sub, '', clientOf(message));
  onAuthenticated(who);
  const request = { message, method: message.method ?? '', target: parseTarget(message.url ?? '/') };
  const action = 'admin:Prometheus';
  const result = new AuthorizationContext(request, who, clock).evaluate(action, (conditionValues) =>
    authority.evaluate(who, { action, bucket: '', key: '', conditionValues }),
  );
  if (result.decision !== 'allowed')
    throw new S3Error('AccessDenied', `Metrics require the permission ${action}.`, {
      reason: explain(result, action, ''),
    });
}

function invalidToken(): S3Error {
  return new S3Error(
    'AccessDenied',
    'Metrics require a bearer token: generate one with `mts admin prometheus generate ALIAS`.',
  );
}
