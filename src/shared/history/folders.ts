/**
 * Counts deleted objects by folder (key prefix), for the cluster's event history. A single common prefix of all deleted
 * keys would be empty as soon as a user deletes in two places, so several folders are counted separately. When there
 * are too many, those with the deepest common parent are replaced by that parent: the twelve folders from
 * `invoices/2024/01/` to `invoices/2024/12/` become `invoices/2024/`, while `tmp/` stays.
 */

export interface FolderSum {
  /** Empty, or ending in a slash. */
  folder: string;
  count: number;
  markers: number;
  /** Set while all deletions were of this one key. */
  key?: string | undefined;
  /** Set if this sum has replaced those of its subfolders. Later deletions in any subfolder are then added to it. */
  isParent?: true | undefined;
}

/** Beyond this many, folders with a common parent are joined. */
const FOLDERS_APART = 8;
/**
 * Beyond this many folders, those with the fewest deletions are joined into the bucket's root, whose `folder` is empty.
 */
export const FOLDERS_MAX = 32;
const NAME_LENGTH_MAX = 200;

/** The sum for one deletion. A folder name beyond `NAME_LENGTH_MAX` is cut to an ancestor that fits. */
export function folderOf(key: string, isNewMarker: boolean): FolderSum {
  const folder = key.slice(0, key.lastIndexOf('/', NAME_LENGTH_MAX) + 1);
  return { folder, count: 1, markers: Number(isNewMarker), key: key.length > NAME_LENGTH_MAX ? undefined : key };
}

export function addFolder(sums: FolderSum[], added: FolderSum, countMax = FOLDERS_MAX): void {
  const known = sums.find(
    ({ folder, isParent }) => folder === added.folder || (isParent === true && added.folder.startsWith(folder)),
  );
  if (known !== undefined) addCounts(known, added);
  else sums.push({ ...added });
  if (added.isParent === true) join(sums, added.folder, (sum) => sum.folder.startsWith(added.folder));
  if (known !== undefined || sums.length <= Math.min(FOLDERS_APART, countMax)) return;
  const parent = deepestParent(sums);
  if (parent !== '') return join(sums, parent, ({ folder }) => folder.startsWith(parent));
  if (sums.length <= countMax) return;
  const smallest = sums.filter(({ folder }) => folder !== '').sort((a, b) => a.count - b.count);
  const joined = smallest.slice(0, sums.length - smallest.length === 0 ? 2 : 1);
  join(sums, '', (sum) => sum.folder === '' || joined.includes(sum));
}

function addCounts(sum: FolderSum, { count, markers, key }: FolderSum): void {
  if (sum.key !== key) sum.key = undefined;
  sum.count += count;
  sum.markers += markers;
}

/**
 * Replaces the selected sums with one for `folder`. The bucket's root does not get `isParent`, because all later
 * deletions would then be added to it.
 */
function join(sums: FolderSum[], folder: string, isJoined: (sum: FolderSum) => boolean): void {
  const joined = sums.filter(isJoined);
  if (joined.length === 0) return;
  const parent: FolderSum = { folder, count: 0, markers: 0, ...(folder !== '' && { isParent: true }) };
  for (const sum of joined) addCounts(parent, sum);
  sums.splice(0, sums.length, ...sums.filter((sum) => !joined.includes(sum)), parent);
}

/** The deepest folder that contains two of the sums. */
function deepestParent(sums: readonly FolderSum[]): string {
  const paths = sums
    .map(({ folder }) => folder)
    .sort()
    .map((folder) => folder.split('/').slice(0, -1));
  let deepest: string[] = [];
  for (const [index, path] of paths.entries()) {
    const next = paths[index + 1] ?? [];
    const differing = path.findIndex((name, depth) => name !== next[depth]);
    const common = differing < 0 ? path : path.slice(0, differing);
    if (common.length > deepest.length) deepest = common;
  }
  return deepest.map((name) => `${name}/`).join('');
}
