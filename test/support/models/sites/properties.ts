/**
 * The tags, locks and null versions of a history, which every site may change. Of the changes between two moments at which all
 * sites are equal, the last one of some site must win, however the clocks differ.
 */
import { NONE } from './expected.js';
import { UNPROXIED } from './member.js';
import type { SiteProcess } from './site-process.js';

interface Property {
  readonly bucket: string;
  readonly key: string;
  /** The header of a HEAD response that shows it. */
  readonly header: string;
  /** @param number greater at each call */
  readonly valueOf: (number: number) => string;
  readonly write: (site: SiteProcess, value: string) => Promise<unknown>;
}

const tagsOf = (bucket: string, key: string): Property => ({
  bucket,
  key,
  header: 'x-amz-tagging',
  valueOf: (number) => (number % 3 === 0 ? NONE : `state=${number}`),
  write: (site, value) =>
    value === NONE ? site.untag(bucket, key) : site.tag(bucket, key, undefined, { state: value.replace('state=', '') }),
});

/** `vault` has object lock. The objects in `plain` are null versions. */
export const PROPERTIES = {
  tags: tagsOf('vault', 'deed'),
  'null tags': tagsOf('plain', 'old'),
  'legal hold': {
    bucket: 'vault',
    key: 'deed',
    header: 'x-amz-object-lock-legal-hold',
    valueOf: (number) => (number % 2 === 0 ? 'ON' : 'OFF'),
    write: (site, value) =>
      site.putDocument('vault', 'deed', { 'legal-hold': '' }, `<LegalHold><Status>${value}</Status></LegalHold>`),
  },
  retention: {
    bucket: 'vault',
    key: 'deed',
    header: 'x-amz-object-lock-retain-until-date',
    valueOf: (number) => new Date(Date.UTC(2100, 0, number)).toISOString(),
    write: (site, value) =>
      site.putDocument(
        'vault',
        'deed',
        { retention: '' },
        `<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>${value}</RetainUntilDate></Retention>`,
      ),
  },
  'folder object': {
    bucket: 'plain',
    key: 'folder/',
    header: 'x-amz-meta-state',
    valueOf: String,
    write: (site, value) => site.put('plain', 'folder/', '', { 'x-amz-meta-state': value }),
  },
} as const satisfies Record<string, Property>;

export type PropertyName = keyof typeof PROPERTIES;
export const PROPERTY_NAMES = Object.keys(PROPERTIES) as PropertyName[];

async function read(site: SiteProcess, name: PropertyName): Promise<string> {
  const { bucket, key, header } = PROPERTIES[name];
  const { headers } = await site.s3.head(bucket, key, {
    headers: { ...UNPROXIED, 'x-amz-tagging-directive': 'ACCESS' },
  });
  return String(headers[header] ?? NONE);
}

export class Properties {
  /** Each site's last change, and the value that all sites had before, for as long as that can still win. */
  readonly #permitted = new Map(
    PROPERTY_NAMES.map((name) => [name, new Map<SiteProcess | 'settled', string>([['settled', NONE]])]),
  );

  /** Creates the objects on a site that has no peers yet. */
  static async create(site: SiteProcess): Promise<Properties> {
    await site.makeBucket('vault', true);
    await site.put('vault', 'deed');
    await site.s3.createBucket('plain');
    for (const key of ['old', 'folder/']) await site.put('plain', key, '');
    return new Properties();
  }

  /** @param isRestored the site may lack the value that all sites had, so its change is concurrent with that one */
  async change(site: SiteProcess, name: PropertyName, number: number, isRestored: boolean): Promise<string> {
    const { valueOf, write } = PROPERTIES[name];
    const [value, permitted] = [valueOf(number), this.#permitted.get(name)!];
    // Two sites whose clocks are behind a folder object would give their concurrent writes of it the same time.
    const isTaken = isRestored || [...permitted.keys()].some((one) => one !== site && one !== 'settled');
    if ((name === 'folder object' && isTaken) || value === (await read(site, name))) return `${name} is not changed`;
    await write(site, value);
    permitted.set(site, value);
    if (!isRestored) permitted.delete('settled');
    return `${name} becomes ${value}`;
  }

  /** Throws unless all sites show the same permitted values, which then are the only permitted ones. */
  async settle(sites: readonly SiteProcess[]): Promise<void> {
    const agreed = new Map<PropertyName, string>();
    for (const name of PROPERTY_NAMES) {
      const shown = await Promise.all(sites.map((site) => read(site, name)));
      const permitted = [...this.#permitted.get(name)!.values()];
      if (new Set(shown).size > 1 || !permitted.includes(shown[0]!))
        throw new Error(`the sites show the ${name} ${shown.join()}, not ${permitted.join(' or ')}`);
      agreed.set(name, shown[0]!);
    }
    for (const [name, value] of agreed) this.#permitted.set(name, new Map([['settled', value]]));
  }
}
