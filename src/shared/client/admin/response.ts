/** Reads admin API responses. */
import { buffer } from 'node:stream/consumers';
import { UsageError } from '../../base/index.js';
import type { S3ClientResponse } from '../s3-request.js';

/**
 * Throws a UsageError if the response is HTML. A web console or a proxy's login page answers every path with 200, so
 * the status does not reveal that the alias has the wrong URL.
 */
export function rejectWebPage(response: S3ClientResponse, url: string): S3ClientResponse {
  if (response.headers['content-type']?.startsWith('text/html') !== true) return response;
  response.body.destroy();
  throw new UsageError(
    `${url} responded with a web page instead of the admin API.`,
    "Check that the alias is the server's S3 endpoint, not its console or a login page.",
  );
}

export const responseBytes = ({ body }: S3ClientResponse): Promise<Buffer> => buffer(body);
