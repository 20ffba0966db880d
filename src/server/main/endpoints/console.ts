/** The web console, served at the server's address or at a separate one. */
import { listen, parseListenAddress, type Certificate, type RequestHandler } from '../../../shared/net/index.js';
import { websiteBucket } from '../../s3/index.js';
import { ConsoleHandler, type ConsoleOptions, type PublicUrls } from '../../console/index.js';
import type { Closing } from '../closing.js';
import { VERSION } from '../version.js';
import type { OpenAdmin } from './admin.js';

export interface ConsoleSettings
  extends PublicUrls, Pick<ConsoleOptions, 'region' | 's3' | 'authority' | 'changes' | 'clock' | 'random' | 'log'> {
  /** MINIO_CONSOLE_ADDRESS; empty if the console shares the server's address. */
  readonly address: string;
  readonly certificate: Certificate | undefined;
  readonly trustedProxies: readonly string[] | undefined;
  readonly website: ConsoleOptions['website'];
  readonly s3Port: number;
  readonly admin: OpenAdmin;
}

interface OpenConsole {
  /** Handles browser requests to the S3 port: serves the console, or redirects to it if it has its own address. */
  readonly answer: RequestHandler;
  readonly port: number;
  setCertificate(certificate: Certificate): void;
}

/** How long requests in flight may still take when the server closes. */
const CLOSE_MS = 1000;

/** Throws a UsageError if it cannot listen on its address. */
export async function openConsole(settings: ConsoleSettings, services: Closing): Promise<OpenConsole> {
  const { address, certificate, trustedProxies, admin, s3Port } = settings;
  const isSecure = certificate !== undefined;
  const handler = new ConsoleHandler({
    ...settings,
    admin: (message, response) => admin.handler(message, response, { isUnsealed: true }),
    version: VERSION,
    isSecure,
    ...(address === '' && { s3Port: undefined }),
  });
  const answer: RequestHandler = (request, response) => {
    // Do not serve the console under the host name of a bucket's static website. Browsers share cookies between the
    // ports of a host, so the website's pages would share the console's cookies.
    if (websiteBucket(request.headers.host, settings.website?.domains ?? []) === '')
      return handler.answer(request, response);
    response.writeHead(403, { 'Content-Type': 'text/plain' });
    response.end('This host name is in a website domain. Open the console under another host name.\n');
  };
  if (address === '') return { answer, port: s3Port, setCertificate: () => undefined };
  const listener = await listen({
    address: parseListenAddress(address, '--console-address '),
    certificate,
    trustedProxies,
    handler: answer,
  });
  services.defer(() => listener.close(CLOSE_MS));
  return {
    answer: ({ headers }, response) => {
      const host = (headers.host ?? '').replace(/(:\d+)?$/, `:${listener.port}`);
      const location = settings.consoleUrl?.href ?? `${listener.scheme}://${host}/`;
      response.writeHead(307, { Location: location, 'Content-Length': '0' }).end();
    },
    port: listener.port,
    setCertificate: (renewed) => listener.setCertificate(renewed),
  };
}
