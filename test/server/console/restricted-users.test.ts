// @module-tag system
/** The console offers a restricted user each control if and only if the S3 requests behind it succeed. */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { TYPICAL_POLICIES } from '../../support/models/policy/typical.js';
import { LdapServer } from '../../support/services/ldap-server.js';
import { AccessServer, keysOf, policyOf, ROOT } from '../../support/servers/access-fixture.js';
import { IS_SOAK } from '../../support/soak.js';
import { barriers, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT as CONSOLE, Visitor } from '../../support/clients/visitor.js';
import { WAIT_MS } from '../../support/wait.js';

const ADA = keysOf('ada');
const FOLDERS = ['ada', 'shared'];
const TAGS = '<Tagging><TagSet><Tag><Key>folder</Key><Value>shared</Value></Tag></TagSet></Tagging>';

let browser: Browser;
beforeAll(async () => void (browser = await openBrowser()));
afterAll(() => browser.close());

type Offers = Record<string, boolean>;

/** The user's own requests, and a browser in which the user is logged in. */
class Scene {
  /** Each policy gets new objects, which no earlier request has changed. */
  #name = 'note.txt';

  private constructor(
    readonly server: AccessServer,
    readonly page: Page,
    private readonly user: Visitor,
    private readonly root: Visitor,
  ) {}

  static async open(server: AccessServer): Promise<Scene> {
    const [user, root] = [new Visitor(server.url), new Visitor(server.url)];
    await root.logIn(ROOT.accessKey, ROOT.secretKey);
    await user.logIn(ADA.accessKey, ADA.secretKey);
    await root.call('s3/files', { method: 'PUT', headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
    const page = await openConsole(browser, server.url);
    await logIn(page, ADA);
    return new Scene(server, page, user, root);
  }

  /** Adds a version to the folder's object, and returns its ID. */
  async put(folder: string): Promise<string> {
    const headers = { 'x-amz-tagging': `folder=${folder}` };
    const response = await this.root.call(`s3/files/${folder}/${this.#name}`, { method: 'PUT', headers, body: 'text' });
    return response.headers.get('x-amz-version-id') ?? '';
  }

  async isAllowed(
    method: string,
    target: string,
    body?: string,
    headers: Record<string, string> = {},
  ): Promise<boolean> {
    const response = await this.user.call(`s3/${target}`, { method, headers, ...(body !== undefined && { body }) });
    // Besides AccessDenied, a permitted request may find a setting unset or the bucket not empty.
    const [, code = ''] = /<Code>(\w+)/.exec(await response.text()) ?? [];
    expect(code).toMatch(/^(?:|AccessDenied|NoSuchObjectLockConfiguration|NoSuchTagSet|BucketNotEmpty)$/);
    return response.status !== 403;
  }

  async folderRequests(folder: string): Promise<{ view: Offers; selection: Offers | undefined }> {
    const object = `files/${folder}/${this.#name}`;
    const [old, current] = [await this.put(folder), await this.put(folder)];
    const mayRead = await this.isAllowed('GET', object);
    const seesVersions = await this.isAllowed('GET', `files?versions&prefix=${folder}/${this.#name}`);
    const change = async (name: string, query: string, body: string): Promise<boolean> =>
      mayRead &&
      (await this.isAllowed('GET', `${object}?${name}${query}`)) &&
      this.isAllowed('PUT', `${object}?${name}${query}`, body);
    const view = {
      upload: await this.isAllowed('PUT', `files/${folder}/upload.txt`, 'text'),
      uploadFolder: await this.isAllowed('PUT', `files/${folder}/sub/upload.txt`, 'text'),
      createFolder: await this.isAllowed('PUT', `files/${folder}/sub/`, ''),
      showDeleted: await this.isAllowed('GET', `files?versions&prefix=${folder}/&delimiter=/`),
      download: mayRead,
      share: mayRead,
      addTag: await change('tagging', '', TAGS.replace('shared', folder)),
      legalHold: await change('legal-hold', `&versionId=${current}`, '<LegalHold><Status>OFF</Status></LegalHold>'),
      downloadVersion: seesVersions && (await this.isAllowed('GET', `${object}?versionId=${old}`)),
      restore:
        seesVersions &&
        (await this.isAllowed('PUT', object, '', { 'x-amz-copy-source': `/${object}?versionId=${old}` })),
      deleteVersion: seesVersions && (await this.isAllowed('DELETE', `${object}?versionId=${old}`)),
      delete: await this.isAllowed('DELETE', object),
    };
    await this.put(folder);
    const mayList = await this.isAllowed('GET', `files?list-type=2&prefix=${folder}/&delimiter=/`);
    return { view, selection: mayList ? { download: mayRead, delete: view.delete } : undefined };
  }

  async otherRequests(): Promise<{ home: Offers; settings: Offers }> {
    const home = { createBucket: await this.isAllowed('PUT', 'ada-photos', '') };
    await this.root.call('s3/ada-photos', { method: 'DELETE' });
    const change = async (name: string, body: string): Promise<boolean> =>
      (await this.isAllowed('GET', `files?${name}`)) && this.isAllowed('PUT', `files?${name}`, body);
    return {
      home,
      settings: { addTag: await change('tagging', TAGS), deleteBucket: await this.isAllowed('DELETE', 'files') },
    };
  }

  async show(view: string): Promise<void> {
    await this.page.goto(this.server.url + CONSOLE + view, { waitUntil: 'networkidle' });
  }

  /** Compares what each view offers with the results of the requests. */
  async check(name: string, folders = FOLDERS): Promise<Offers[]> {
    this.#name = `${name.replaceAll(' ', '-')}.txt`;
    const { page } = this;
    const button = (scope: Page | Locator, label: string): Locator =>
      scope.getByRole('button', { name: label, exact: true });
    const [panel, toolbar] = [page.locator('aside'), page.getByRole('toolbar', { name: 'Selection' })];
    const seen: Offers[] = [];
    const expectOffers = async (view: string, controls: Record<string, Locator>, expected: Offers): Promise<void> => {
      const offered = async (): Promise<Offers> => {
        const pairs = Object.entries(controls).map(async ([control, locator]) => [
          control,
          (await locator.and(page.locator(':not(:disabled)')).count()) > 0,
        ]);
        return Object.fromEntries(await Promise.all(pairs)) as Offers;
      };
      await expect.poll(offered, { timeout: WAIT_MS, message: `${name}: ${view}` }).toEqual(expected);
      seen.push(
        Object.fromEntries(Object.entries(expected).map(([control, is]) => [`${view.split(' ')[0]} ${control}`, is])),
      );
    };
    for (const folder of folders) {
      const { view, selection } = await this.folderRequests(folder);
      await this.show(`files/files?prefix=${folder}/&object=${folder}/${this.#name}`);
      const controls = {
        upload: button(page, 'Upload files'),
        uploadFolder: button(page, 'Upload folder'),
        createFolder: button(page, 'Create folder'),
        showDeleted: page.getByLabel('Show deleted objects'),
        download: panel.locator('.panel-actions').getByRole('link', { name: 'Download' }),
        share: button(panel, 'Share'),
        addTag: panel.getByLabel('Tag key'),
        legalHold: panel.getByRole('switch', { name: 'Legal hold' }),
        downloadVersion: panel.locator('.versions').getByRole('link', { name: 'Download' }),
        restore: button(panel, 'Restore'),
        deleteVersion: button(panel, 'Delete this version'),
        delete: button(panel, 'Delete'),
      };
      await expectOffers(`folder ${folder}`, controls, view);
      if (selection === undefined) continue;
      await Promise.all([page.waitForResponse(/mts\/permissions/), page.getByLabel(`Select ${this.#name}`).click()]);
      await expectOffers(
        `selection ${folder}`,
        { download: button(toolbar, 'Download'), delete: button(toolbar, 'Delete') },
        selection,
      );
    }
    const { home, settings } = await this.otherRequests();
    await this.show('settings/files');
    await expectOffers(
      'settings',
      { addTag: page.getByLabel('Tag key'), deleteBucket: button(page, 'Delete bucket') },
      settings,
    );
    await this.show('');
    const controls = {
      createBucket: button(page, 'Create bucket'),
      bucket: page.getByRole('link', { name: 'files', exact: true }),
    };
    await expectOffers('home', controls, { ...home, bucket: true });
    return seen;
  }
}

it(
  'offers each control under typical policies if and only if its requests succeed',
  { tags: ['soak'], timeout: 900_000 },
  async () => {
    const server = await AccessServer.start();
    await server.addUser('ada', ...TYPICAL_POLICIES['one bucket']!);
    const scene = await Scene.open(server);
    const seen: Offers[] = [];
    for (const [name, statements] of Object.entries(TYPICAL_POLICIES)) {
      expect((await server.admin('PUT', 'add-canned-policy?name=ada', policyOf(...statements))).status).toBe(200);
      const named = JSON.stringify(statements).includes('shared') ? 'shared' : 'ada';
      seen.push(...(await scene.check(name, IS_SOAK ? FOLDERS : [named])));
    }
    const outcomes = (control: string): number => new Set(seen.flatMap((offers) => offers[control] ?? [])).size;
    const controls = new Set(seen.flatMap((offers) => Object.keys(offers)));
    expect([...controls].filter((control) => outcomes(control) < 2)).toEqual(['home bucket']);
    await scene.page.context().close();
  },
);

it(
  'leads the member of an LDAP group to their home folder, and respects a Deny in the bucket policy',
  { tags: ['soak'] },
  async () => {
    await using ldap = await LdapServer.start();
    const server = await AccessServer.start(ldap.environment());
    const statements = TYPICAL_POLICIES['home folder without a view of the bucket']!;
    await server.admin('PUT', 'add-canned-policy?name=home', policyOf(...statements));
    await server.admin('POST', 'idp/ldap/policy/attach', {
      policies: ['home'],
      group: 'cn=readers,ou=groups,dc=example,dc=org',
    });
    const scene = await Scene.open(server);
    const denial = {
      Effect: 'Deny',
      Principal: { AWS: 'ada' },
      Action: 's3:DeleteObject',
      Resource: 'arn:aws:s3:::files/*',
    };
    expect(await server.status(ROOT, 'PUT', '/files?policy', { body: JSON.stringify(policyOf(denial)) })).toBe(204);
    expect((await scene.check('LDAP group'))[0]).toMatchObject({ 'folder upload': true, 'folder delete': false });

    const { page } = scene;
    await page.getByRole('link', { name: 'files', exact: true }).click();
    await page.getByRole('link', { name: 'ada/' }).click();
    await page
      .locator('input[type=file]:not([webkitdirectory])')
      .setInputFiles({ name: 'new.txt', mimeType: 'text/plain', buffer: Buffer.from('new') });
    await page.getByLabel('Select new.txt').waitFor();
    await page.context().close();

    const admin = await openConsole(browser, server.url);
    await logIn(admin, ROOT);
    await admin.goto(`${server.url}${CONSOLE}access/simulator`);
    await admin.getByLabel('Name').fill('ada');
    await admin.getByLabel('Action').fill('s3:DeleteObject');
    await admin.getByLabel('Resource').fill('files/ada/new.txt');
    await admin.getByRole('button', { name: 'Simulate' }).click();
    await admin.getByText('is denied by Statement[0] of the policy of the bucket "files"').waitFor();
    expect(await barriers(admin)).toEqual([]);
    await admin.context().close();
  },
);
