/** The endpoints of Amazon S3. Other hosts in Amazon's domains, such as load balancers, are servers like any other. */
import { createRequire } from 'node:module';
import type * as Sdk from '@aws-sdk/client-s3';

export interface AmazonEndpoint {
  /** The region in the host name. Global and accelerated endpoints have none. */
  readonly region: string | undefined;
  /** False for PrivateLink, whose requests must not move to another host. */
  readonly isPublic: boolean;
  readonly isFips: boolean;
  readonly isDualStack: boolean;
  readonly isAccelerated: boolean;
  /** Differs between AWS partitions, such as China, which do not share credentials. */
  readonly domain: string;
}

const REGION = String.raw`(?<region>[a-z]{2,4}(?:-[a-z]+)+-\d+)`;
const DOMAIN = String.raw`(?<domain>amazonaws\.(?:com|com\.cn|eu))`;
const PUBLIC = String.raw`^s3(?<variant>-fips|-accelerate|-external-1)?(?<dual>\.dualstack)?(?:[.-]${REGION})?\.${DOMAIN}$`;
const PRIVATE_LINK = String.raw`\.s3(?:-fips)?\.${REGION}\.vpce\.${DOMAIN}$`;

/** Undefined if the host is not an S3 endpoint of Amazon. */
export function amazonEndpoint(hostname: string): AmazonEndpoint | undefined {
  if (!hostname.includes('.amazonaws.')) return undefined;
  const publicMatch = new RegExp(PUBLIC).exec(hostname);
  const parts = (publicMatch ?? new RegExp(PRIVATE_LINK).exec(hostname))?.groups;
  if (parts === undefined) return undefined;
  return {
    region: parts['region'],
    isPublic: publicMatch !== null,
    isFips: parts['variant'] === '-fips',
    isDualStack: parts['dual'] !== undefined,
    isAccelerated: parts['variant'] === '-accelerate',
    domain: parts['domain'] ?? '',
  };
}

let rules: Sdk.S3Client['config']['endpointProvider'] | undefined;

/** The host of the same kind (FIPS, dual-stack) in a region, or undefined if requests stay at the given endpoint. */
export function regionalHost(endpoint: AmazonEndpoint, region: string): string | undefined {
  if (!endpoint.isPublic || endpoint.isAccelerated || region === (endpoint.region ?? 'us-east-1')) return undefined;
  rules ??= loadRules();
  try {
    const { hostname } = rules({ Region: region, UseFIPS: endpoint.isFips, UseDualStack: endpoint.isDualStack }).url;
    return hostname.endsWith(`.${endpoint.domain}`) ? hostname : undefined;
  } catch {
    // The region is invalid or has no endpoint of this kind. The request then stays at the given endpoint, whose error
    // response tells the user what is wrong.
    return undefined;
  }
}

/**
 * Loads the SDK's endpoint rules. Loading takes longer than most commands run, so it is put off until a bucket turns
 * out to be in another region.
 */
function loadRules(): NonNullable<typeof rules> {
  silenceSdk();
  const { S3Client } = createRequire(import.meta.url)('@aws-sdk/client-s3') as typeof Sdk;
  return new S3Client({ region: 'us-east-1', defaultsMode: 'standard' }).config.endpointProvider;
}

/** Suppresses the AWS SDK's warning on stderr under Node.js 20 that it will require Node.js 22. */
export function silenceSdk(): void {
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
}
