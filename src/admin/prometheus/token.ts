/** Metrics authentication: a JWT signed with an identity's secret key, as from `mc admin prometheus generate`. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { tryParseJson, type Clock } from '../../base/index.js';
import { explain, type Authority, type Requester } from '../../iam/index.js';
import { AuthorizationContext, parseTarget, S3Error } from '../../s3/index.js';

const ISSUER = 'prometheus';

/** @throws S3Error AccessDenied */
export async function checkMetricsToken(
  message: IncomingMessage,
  authority: Authority,
  clock: Clock,
  onAuthenticated: (who: Requester) => void,
): Promise<void> {
  const token = /^Bearer ([\w-]+)\.([\w-]+)\.([\w-]+)$/.exec(message.headers.authorization ?? '');
  const [, head = '', claims = '', signature = ''] = token ?? [];
  const { alg } = parse(head);
  const { iss, sub, exp } = parse(claims);
  const secretKey = typeof sub === 'string' ? await authority.findSecret(sub) : undefined;
  // The algorithm is fixed: a token that names another ("none") proves nothing.
  if (
    typeof sub !== 'string' ||
    secretKey === undefined ||
    alg !== 'HS512' ||
    iss !== ISSUER ||
    typeof exp !== 'number' ||
    exp * 1000 < clock.now()
  )
    throw refused();
  const expected = createHmac('sha512', secretKey).update(`${head}.${claims}`).digest();
  const given = Buffer.from(signature, 'base64url');
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) throw refused();
  const who = authority.requester(sub, '');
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

function refused(): S3Error {
  return new S3Error(
    'AccessDenied',
    'Metrics require a bearer token: generate one with `mts admin prometheus generate ALIAS`.',
  );
}

function parse(part: string): Record<string, unknown> {
  const value = tryParseJson(Buffer.from(part, 'base64url').toString('utf8'));
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
