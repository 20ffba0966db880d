/** The optional front ends of the S3 API, each with a port of its own: static websites and SFTP. */
import type { ObjectStore } from '../../../engine/store/index.js';
import type { Authority, Changes } from '../../iam/index.js';
import { listen, type Certificate, type ListenAddress } from '../../../shared/net/index.js';
import type { S3RequestHandler } from '../../s3/index.js';
import type { SftpSettings } from '../../sftp/index.js';
import type { OpenNode, ServerConfig } from '../open-node.js';
import { regionIn } from '../settings/index.js';
import { websiteSettings, type WebsiteSettings } from '../settings/website.js';
import type { RequestRouter } from './request-router.js';

export interface FrontEndSettings {
  readonly website: WebsiteSettings | undefined;
  readonly sftp: SftpSettings | undefined;
}

/** The addresses that the front ends listen on, with the ports that were bound; undefined for one that is off. */
export interface FrontEndAddresses {
  readonly website?: { readonly port: number; readonly domains: readonly string[] } | undefined;
  readonly sftp?: ListenAddress | undefined;
}

interface FrontEndTools {
  readonly s3: S3RequestHandler;
  readonly store: ObjectStore;
  readonly authority: Authority;
  readonly changes: Changes;
  readonly certificate: Certificate | undefined;
  readonly front: RequestRouter;
}

const loadSftp = () => import('../../sftp/index.js');

/** Called before any drive is opened. Throws a UsageError. */
export async function frontEndSettings({ environment = {}, sftp = [], log }: ServerConfig): Promise<FrontEndSettings> {
  return {
    website: websiteSettings(environment),
    sftp: sftp.length === 0 ? undefined : await (await loadSftp()).readSftpSettings(sftp, log),
  };
}

/** Opens the front ends, which close with the router. Throws a UsageError if an address cannot be bound. */
export async function openFrontEnds(
  { website, sftp }: FrontEndSettings,
  { s3: { trustedProxies }, served, locker, clock, log }: OpenNode,
  { s3: handler, certificate, front, ...access }: FrontEndTools,
): Promise<{ readonly addresses: FrontEndAddresses; setCertificate(certificate: Certificate): void }> {
  const s3: S3RequestHandler = (...request) => front.gate.pass(() => handler(...request));
  const sites =
    website &&
    (await listen({
      address: website.address,
      certificate,
      trustedProxies,
      handler: (request, response) => s3(request, response, website.domains),
    }));
  if (sites !== undefined) front.follow(sites);
  const region = regionIn(served.atStart);
  const files = sftp && (await (await loadSftp()).listenForSftp(sftp, { ...access, s3, region, locker, clock, log }));
  if (files !== undefined) front.follow(files);
  return {
    addresses: {
      website: sites && { port: sites.port, domains: website.domains },
      sftp: files && { host: sftp.address.host, port: files.port },
    },
    setCertificate: (renewed) => sites?.setCertificate(renewed),
  };
}
