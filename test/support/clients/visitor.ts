/** A minimal HTTP client for the console, which keeps its cookie and sends an Origin header as a browser does. */

interface RequestOptions {
  readonly method?: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export const ROOT = '/minio/console/';

export class Visitor {
  cookie = '';
  /** The whole `Set-Cookie` header of the last log-in. */
  given = '';

  constructor(readonly url: string) {}

  /** @param path relative to the console's `api/` path */
  async call(path: string, { method = 'GET', body, headers = {} }: RequestOptions = {}): Promise<Response> {
    const answer = await fetch(`${this.url}${ROOT}api/${path}`, {
      method,
      redirect: 'manual',
      headers: { 'x-mts-console': '1', origin: this.url, cookie: this.cookie, ...headers },
      ...(body !== undefined && { body }),
    });
    const given = answer.headers.get('set-cookie');
    if (given !== null) {
      this.given = given;
      this.cookie = given.split(';')[0] ?? '';
    }
    return answer;
  }

  logIn(accessKey: string, secretKey: string): Promise<Response> {
    return this.call('session', { method: 'POST', body: JSON.stringify({ accessKey, secretKey }) });
  }
}
