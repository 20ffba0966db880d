// @module-tag system
/**
 * Replication rules and lag in the console.
 * @module-tag long
 */
import { it } from 'vitest';

import { BUCKET, TestSite } from '../../support/sites/site.js';
import { logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT } from '../../support/clients/visitor.js';

it("a bucket's settings and the cluster overview show the backlog of an offline target", async () => {
  await using source = await TestSite.start('source', { env: { MINIO_BROWSER: 'on' } });
  await using target = await TestSite.start('target');
  await source.s3.createBucket(BUCKET);
  await source.join(target);
  await target.server.end('SIGKILL');
  await source.put('waiting');

  await using browser = await openBrowser();
  const page = await openConsole(browser, source.server.url);
  await logIn(page, source.root);
  await page.goto(`${source.server.url}${ROOT}settings/${BUCKET}`);
  await page.getByText(`Replicate to ${target.server.url}/${BUCKET}`).waitFor();
  await page.getByText('1 change pending (32 B)').waitFor();
  await page.goto(`${source.server.url}${ROOT}cluster`);
  await page.getByRole('row', { name: target.server.url }).getByText('1 change pending (32 B)').waitFor();
});
