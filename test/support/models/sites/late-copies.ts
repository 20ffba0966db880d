/**
 * MinIO finishes sending a small version that it has read, even if that has been deleted since. The copy then stays on
 * the site that has already had the deletion, and the operator must delete it again.
 */
import type { Written } from './expected.js';
import type { Member } from './member.js';

/** A copy that arrives this long before the deletion can still be committed after it. */
const COMMIT_MS = 1000;

export class LateCopies {
  /** By `SITE /BUCKET/KEY VERSION`: when MinIO's last copy and the last deletion have arrived. */
  readonly #copiedMs = new Map<string, number>();
  readonly #deletedMs = new Map<string, number>();

  constructor(sites: readonly Member[]) {
    for (const { name, gateway } of sites) gateway.onRequest = (start) => this.#observe(name, start);
  }

  /** Deletes only the copies that were seen to race with their deletion, and that MinIO lacks. Returns log lines. */
  async deleteAgain(members: readonly Member[], written: readonly Written[]): Promise<string[]> {
    const minio = members.find(({ isMts }) => !isMts);
    if (minio === undefined) return [];
    const log: string[] = [];
    for (const { bucket, key, versionId } of written.filter(({ disposition }) => disposition === 'deleted'))
      for (const site of members) {
        const idOn = ({ name }: Member): string => `${name} /${bucket}/${key} ${versionId}`;
        // mts repeats the deletion of a copy that MinIO may have sent before it had that deletion.
        const deletedMs = Math.max(this.#deletedMs.get(idOn(site)) ?? Infinity, this.#deletedMs.get(idOn(minio)) ?? 0);
        if ((this.#copiedMs.get(idOn(site)) ?? -Infinity) < deletedMs - COMMIT_MS) continue;
        const isOn = async (one: Member): Promise<boolean> =>
          (await one.versions(bucket)).some((listed) => listed.key === key && listed.versionId === versionId);
        if (!(await isOn(site)) || (await isOn(minio))) continue;
        await site.s3.delete(bucket, key, { versionId });
        this.#copiedMs.delete(idOn(site));
        log.push(`${site.name}: delete MinIO's late copy of ${bucket}/${key} ${versionId}`);
      }
    return log;
  }

  #observe(site: string, start: string): void {
    const [, method, path, versionId] = /^(PUT|DELETE) ([^ ?]+)\?versionId=([\w-]+) /.exec(start) ?? [];
    const id = `${site} ${path} ${versionId}`;
    if (method === 'PUT' && /^user-agent: MinIO/im.test(start)) this.#copiedMs.set(id, performance.now());
    if (method === 'DELETE') this.#deletedMs.set(id, performance.now());
  }
}
