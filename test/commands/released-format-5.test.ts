// @module-tag system
/**
 * Data that commit c99288d9 wrote opens intact. In `released-format-5.tar.gz`, d1 and d2 of six drives missed the release
 * of a legal hold and a new tag. The site `two`, on port 9001, missed the removal of a user and a version by `one`.
 */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Shell } from '../support/docs/transcripts.js';

const SET_UP = `tar xzf '${join(import.meta.dirname, '../support/fixtures/released-format-5.tar.gz')}' --strip-components=1
  export MC_HOST_one=http://minioadmin:minioadmin@127.0.0.1:9000 MC_HOST_two=http://minioadmin:minioadmin@127.0.0.1:9001
  serve() { mts server --address 127.0.0.1:"$@" >> log 2>&1 & until curl -fs 127.0.0.1:$1/minio/health/cluster; do sleep 0.2; done; }
  get() { curl -s --aws-sigv4 aws:amz:us-east-1:s3 -u minioadmin:minioadmin -H x-amz-content-sha256:UNSIGNED-PAYLOAD "127.0.0.1:$1"; }`;

it("format 5 data: the server serves the stored website, and returns a version's newer legal hold and tags if two drives have the new values and two the old", async () => {
  await using shell = new Shell();
  await shell.run(`${SET_UP}; rm -r d3 d4; touch d3 d4; serve 9000 --website-address 127.0.0.1:8080 "$PWD/d{1...6}"`);
  expect(await shell.run('get 9000/locked/key?legal-hold=')).toContain('<Status>OFF</Status>');
  expect(await shell.run('get 9000/locked/key?tagging=')).toContain('<Value>new</Value>');
  expect(await shell.run('get 9000/locked/key; curl -s -H Host:site.localhost 127.0.0.1:8080/')).toBe('content\nhome');
});

it('format 5 data: a site applies an object deletion that it missed, applies a missed user removal once the other site is promoted to primary, and keeps everything else', async () => {
  await using shell = new Shell();
  await shell.run(`${SET_UP}; serve 9001 "$PWD/two"`);
  expect(await shell.run('get 9001/shared/removed')).toBe('removed');
  await shell.run(`serve 9000 "$PWD/one"
    until mts admin replicate status one | grep 'user removed'; do sleep 1; done
    mts admin replicate promote one --force --yes
    until get 9001/shared/removed | grep NoSuchKey && ! mts admin user info two removed; do sleep 1; done`);
  for (const site of ['one', 'two'])
    expect(
      (await shell.run(`mts ls --versions ${site}/shared; mts admin user list ${site}`)).match(/kept|removed/g),
    ).toEqual(['kept', 'kept']);
});
