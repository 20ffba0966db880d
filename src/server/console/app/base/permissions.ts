/**
 * Asks the server which requests it would allow, so that a view offers only the controls that work. A `Question`
 * describes one such request.
 */
import { adminGet } from './admin.js';
import { json } from './http.js';
import { useLoad } from './load.js';

export interface Question {
  readonly request: {
    readonly action: string;
    readonly bucket?: string;
    readonly key?: string;
    readonly versionId?: string | undefined;
    readonly conditions?: Readonly<Record<string, readonly string[]>>;
  };
  /**
   * Asks whether the request is allowed for at least one new name in the folder that `key` names. For CreateBucket,
   * asks whether the user may create at least one bucket.
   */
  readonly isAnyName?: boolean;
}

export const onBucket = (action: string, bucket: string): Question => ({ request: { action, bucket } });

export const onObject = (action: string, bucket: string, key: string, versionId?: string): Question => ({
  request: { action, bucket, key, versionId },
});

export const inFolder = (action: string, bucket: string, prefix: string): Question => ({
  request: { action, bucket, key: prefix },
  isAnyName: true,
});

/** @param isDeep true if the listing is recursive, that is, has no delimiter */
export const listing = (action: string, bucket: string, prefix: string, isDeep = false): Question => ({
  request: { action, bucket, conditions: { 's3:prefix': [prefix], 's3:delimiter': isDeep ? [] : ['/'] } },
});

/** Questions per API call. Even with the longest keys, the body stays below the server's size limit for JSON. */
const PER_CALL = 100;
/**
 * The most questions for one control, such as a button. If a control acts on a selection of objects that needs more
 * questions, only the first ones are checked.
 */
const PER_CONTROL = 200;
/** The most questions that one view sends. The rest count as allowed; the server still authorizes each real request. */
const QUESTIONS_MAX = 1000;

type Controls<Name extends string> = Readonly<Record<Name, readonly Question[]>>;

async function refusedAmong(questions: readonly string[], signal: AbortSignal): Promise<ReadonlySet<string>> {
  const refused = new Set<string>();
  for (let at = 0; at < Math.min(questions.length, QUESTIONS_MAX); at += PER_CALL) {
    const some = questions.slice(at, at + PER_CALL);
    const body = `{"questions":[${some.join()}]}`;
    const { allowed } = await json<{ allowed: boolean[] }>('admin/mts/permissions', { method: 'POST', body, signal });
    for (const [index, question] of some.entries()) if (allowed[index] === false) refused.add(question);
  }
  return refused;
}

/**
 * For each control, whether all its requests are allowed; undefined until the server has responded. If the permission
 * check itself fails, every control is offered.
 */
export function usePermissions<Name extends string>(
  controls: Controls<Name>,
): Readonly<Partial<Record<Name, boolean>>> {
  const named = Object.entries<readonly Question[]>(controls).map(
    ([name, questions]) => [name, questions.slice(0, PER_CONTROL).map((one) => JSON.stringify(one))] as const,
  );
  const all = [...new Set(named.flatMap(([, questions]) => questions))];
  const { value, error } = useLoad((signal) => refusedAmong(all, signal), all.join());
  const known = value === undefined && error === undefined ? [] : named;
  const answers = known.map(([name, questions]) => [name, !questions.some((one) => value?.has(one))]);
  return Object.fromEntries(answers) as Partial<Record<Name, boolean>>;
}

interface NamedFolders {
  /** The folders, at any depth, in which the user has permissions. */
  readonly folders: readonly string[];
  /** The folders directly below the prefix. They are shown in its listing, beside the common prefixes. */
  readonly prefixes?: readonly string[];
}

/**
 * The folders below a prefix that the user's policies name. The console shows them even if they hold no objects, in
 * which case an S3 listing omits them.
 */
export const namedFolders = (bucket: string, prefix: string, signal: AbortSignal): Promise<NamedFolders> =>
  adminGet('mts/folders', { bucket, prefix }, signal);
