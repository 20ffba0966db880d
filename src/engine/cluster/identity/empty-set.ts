/**
 * Empty drives are formatted only while at least half of their erasure set's original drives are in use.
 *
 * An empty drive may be just the mount point of a disk that is not mounted. If such directories could form a write
 * quorum by themselves, mounting the disks later would hide acknowledged writes. With at least half of the original
 * drives in use, every write reaches one of them.
 */
import { halfOf } from '../quorum.js';

interface Planned {
  readonly path: string;
  readonly condition: string;
  readonly slotPosition?: { readonly setIndex: number; readonly slot: number };
  readonly isToFormat: boolean;
  readonly remark: string;
}

/**
 * Cancels the formatting of empty drives if fewer than half of their set's drives are in use. Their `remark`, which is
 * logged, names the command that overrides this.
 */
export function withoutEmptySets<Plan extends Planned>(
  plans: readonly Plan[],
  setSize: number,
  poolIndex: number,
): Plan[] {
  return plans.map((plan) => {
    if (!plan.isToFormat || plan.slotPosition === undefined) return plan;
    const { setIndex } = plan.slotPosition;
    const set = plans.filter(({ slotPosition }) => slotPosition?.setIndex === setIndex);
    const inPlace = set.filter(({ condition }) => condition === 'ok').length;
    if (inPlace >= halfOf(setSize)) return plan;
    const empty = set.filter(({ path, isToFormat }) => isToFormat && originOf(path) === originOf(plan.path));
    const remark =
      `drive ${plan.path} is empty and was not formatted, because ${inPlace === 0 ? 'none' : `only ${inPlace}`} of the ` +
      `${setSize} drives of set ${setIndex + 1} can be found: mount the set's disks; if they and their objects are ` +
      `permanently lost, stop this node and run \`${rebuildCommand(empty, plans, poolIndex)}\``;
    return { ...plan, isToFormat: false, remark };
  });
}

/**
 * The `format rebuild` command for the empty drives. Its `--from`, the source of the pool's format, is another node if
 * possible, or else a local drive. `--slot` is POOL/SET/DRIVE. A local drive's format.json describes only its own pool,
 * so with a local source POOL is always 1.
 */
function rebuildCommand(empty: readonly Planned[], all: readonly Planned[], poolIndex: number): string {
  const own = originOf(empty[0]?.path ?? '');
  const peers = all.flatMap(({ path, condition }) => (condition === 'ok' ? path : []));
  const node = peers.map(originOf).find((origin) => origin !== own);
  const pool = node === undefined ? 1 : poolIndex + 1;
  const slots = empty.flatMap(({ slotPosition: at }) =>
    at ? ['--slot', `${pool}/${at.setIndex + 1}/${at.slot + 1}`] : [],
  );
  const words = [
    ...empty.map(({ path }) => directoryOf(path)),
    '--from',
    node ?? directoryOf(peers[0] ?? ''),
    ...slots,
  ];
  return `mts format rebuild ${words.map(quoted).join(' ')}`;
}

const isUrl = (name: string): boolean => /^https?:\/\//.test(name);
const originOf = (name: string): string => (isUrl(name) ? new URL(name).origin : '');
const directoryOf = (name: string): string => (isUrl(name) ? name.slice(name.indexOf('/', 'https://'.length)) : name);
const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
