// @module-tag system
/** The default credentials through real nginx and from pages in Chromium. */
import { expect, it, onTestFinished } from 'vitest';

import { logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { reservePort } from '../../support/ports.js';
import { behindNginx, Nginx } from '../../support/services/nginx.js';
import { CALLS, KEY, REFUSAL, send, SET, startWith, UNSET } from './server.js';

async function unconfiguredNginx(upstream: number): Promise<Nginx> {
  const port = await reservePort();
  return Nginx.start(
    port,
    `server { listen 127.0.0.1:${port}; location / { proxy_pass http://127.0.0.1:${upstream}; } }`,
  );
}

it.each([
  ['the shipped configuration', behindNginx],
  ['nothing but proxy_pass', unconfiguredNginx],
])(
  'behind nginx with %s, the default credentials work only if they were configured explicitly',
  async (_, startProxy) => {
    for (const credentials of [UNSET, SET]) {
      await using server = await startWith(credentials);
      await using nginx = await startProxy(server.port);
      // Any client of the proxy can claim this host.
      const host = `127.0.0.1:${server.port}`;
      for (const [name, call] of Object.entries(CALLS)) {
        const { status, text } = await send(nginx.port, host, call(host));
        if (credentials === SET) expect(status, `${name}: ${text}`).toBeLessThan(300);
        else expect(text, name).toContain(REFUSAL);
      }
    }
  },
);

it('a page on localhost and the console can use the default credentials, and a page of another site cannot', async () => {
  await using server = await startWith(UNSET);
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const host = `127.0.0.1:${server.port}`;
  const readFrom = async (origin: string): Promise<string> => {
    const page = await browser.newPage();
    // Chromium asks the user before a page may reach this machine. Other browsers do not.
    await page.context().grantPermissions(['local-network-access']);
    await page.route(`${origin}/`, (route) => route.fulfill({ contentType: 'text/html', body: '' }));
    await page.goto(`${origin}/`);
    const { path, headers = {} } = CALLS.s3(host);
    return page.evaluate(([url, init]) => fetch(url, init).then((response) => response.text()), [
      `http://${host}${path}`,
      { headers },
    ] as const);
  };
  expect(await readFrom('http://localhost:5173')).toBe('content');
  expect(await readFrom('https://other.example')).toContain(REFUSAL);

  const console = await openConsole(browser, `http://${host}`);
  await logIn(console, { accessKey: KEY, secretKey: KEY });
  await console.getByRole('link', { name: 'files' }).first().waitFor();
});
