/** Where static websites are served: MTS_WEBSITE_ADDRESS and MTS_WEBSITE_DOMAIN. */
import { UsageError } from '../../../shared/base/index.js';
import { parseListenAddress, type ListenAddress } from '../../../shared/net/index.js';
import { websiteBucket } from '../../s3/index.js';
import { publicUrls } from './console.js';
import type { Environment } from '../../../shared/service/index.js';

export interface WebsiteSettings {
  readonly address: ListenAddress;
  readonly domains: readonly string[];
}

/** Undefined if websites are not served. Throws a UsageError. */
export function websiteSettings(environment: Environment): WebsiteSettings | undefined {
  const { MTS_WEBSITE_ADDRESS: address = '', MTS_WEBSITE_DOMAIN: names = '' } = environment;
  if (address === '' && names === '') return undefined;
  if (address === '')
    throw new UsageError('a website domain is set, but no website address', 'add --website-address :8080');
  // The default is localhost, because browsers resolve BUCKET.localhost without any DNS setup.
  const domains = (names || 'localhost').split(',').map((name) => name.trim().toLowerCase());
  const invalid = domains.find((name) => !/^(?:[a-z\d-]+\.)*[a-z][a-z\d-]*$/.test(name));
  if (invalid !== undefined)
    throw new UsageError(
      `the website domain ${JSON.stringify(invalid)} is not a DNS name`,
      'specify it without a protocol, port or wildcard, such as sites.example.com',
    );
  const { consoleUrl } = publicUrls(environment);
  if (consoleUrl !== undefined && websiteBucket(consoleUrl.host, domains) !== '')
    throw new UsageError(
      `the console's host ${consoleUrl.hostname} is in a website domain, so a site could share its cookies`,
      'choose a website domain that does not contain the host of MINIO_BROWSER_REDIRECT_URL',
    );
  return { address: parseListenAddress(address, '--website-address '), domains };
}
