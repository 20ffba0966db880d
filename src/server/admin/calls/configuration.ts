/** `mc admin config`: server settings, their help and their history. */
import { UsageError } from '../../../shared/base/index.js';
import {
  COMMENT,
  exportedLines,
  parseConfigTarget,
  resetLines,
  setLines,
  Settings,
  settingNamed,
  shownTarget,
  SUBSYSTEMS,
  subsystemNamed,
  variablesOf,
  type Edit,
  type Setting,
  type StoredSettings,
  type Subsystem,
} from '../../../shared/config/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { AdminError, invalidArgument } from '../errors.js';
import { readSealedText, sealedJson, sealedText, requiredParameter } from '../sealed.js';
import { wireTime } from '../drive-json.js';
import { checkSettings } from './checked-settings.js';

const IDLE = 'stored for MinIO only: mts ignores it';

/** Describes all subsystems, or the settings of one, by key or by environment variable name. */
export function describeSettings(_room: AdminContext, { query }: AdminRequest): AdminResponse {
  const name = query.get('subSys') ?? '';
  if (name === '') {
    const keysHelp = (SUBSYSTEMS as readonly Subsystem[])
      .filter(({ isFormer }) => isFormer !== true)
      .map((one) => ({ ...help(one.name, '', meaningOf(one), true), multipleTargets: one.hasTargets === true }));
    return { json: { subSys: '', description: '', multipleTargets: false, keysHelp } };
  }
  const { subsystem } = refusing(() => parseConfigTarget(name));
  const key = query.get('key') ?? '';
  const asked = key === '' ? undefined : settingNamed(subsystem, key);
  if (key !== '' && asked === undefined)
    throw new AdminError('XMinioConfigError', `${subsystem.name} has no setting "${key.slice(0, 100)}".`);
  const settings =
    asked === undefined ? [...subsystem.settings.filter(({ isFormer }) => isFormer !== true), COMMENT] : [asked];
  const keysHelp = settings.map((setting) => ({
    ...help(
      query.has('env') ? (variablesOf(subsystem, setting)[0] ?? '') : setting.key,
      setting.type,
      describe(setting),
      setting.isRequired !== true,
    ),
    // get-config-kv omits a secret that is set. This flag tells the console that the key's absence there means "set but
    // hidden", not "at its default".
    ...(setting.isSecret === true && { mtsSecret: true }),
  }));
  return {
    json: {
      subSys: subsystem.name,
      description: meaningOf(subsystem),
      multipleTargets: subsystem.hasTargets === true,
      keysHelp,
    },
  };
}

const help = (key: string, type: string, description: string, optional: boolean): object => ({
  key,
  type,
  description,
  optional,
  multipleTargets: false,
});

const meaningOf = ({ meaning, missing }: Subsystem): string =>
  missing === undefined ? meaning : `${meaning} (${IDLE})`;

function describe({ meaning, default: value, isIdle, key }: Setting): string {
  const otherwise = value === '' ? '' : `, default ${value}`;
  return `${meaning}${otherwise}${isIdle === true && key !== COMMENT.key ? ` (${IDLE})` : ''}`;
}

/** Returns the settings of a subsystem with all its targets, or of one target. */
export async function showSettings(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = request.query.get('key') ?? '';
  const settings = await latest(context);
  const { subsystem, target } = refusing(() => parseConfigTarget(name));
  const targets = settings.targets(subsystem.name);
  if (!targets.includes(target))
    throw new AdminError(
      'XMinioConfigError',
      `${name.slice(0, 100)} is not configured: there is no target with this name.`,
    );
  const shown = name.includes(':') ? [target] : targets;
  return sealedText(request, shown.map((one) => shownTarget(settings, { subsystem, target: one })).join(''));
}

export async function setSettings(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const text = await readSealedText(request);
  return changed(request, await edit(context, (stored) => setLines(stored, text), text));
}

export async function resetSettings(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const text = await readSealedText(request);
  return changed(request, await edit(context, (stored) => resetLines(stored, text)));
}

/** Includes secrets, so that another server can import the result. */
export async function exportSettings(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  if (await context.settings.isInvalid())
    throw new AdminError(
      'XMinioAdminExportIncomplete',
      'The export would be incomplete: the stored settings are invalid. Set or import them again.',
    );
  return sealedText(request, exportedLines(await latest(context)));
}

/** Settings missing from the import are reset to their defaults. */
export async function importSettings(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const text = await readSealedText(request);
  return changed(request, await edit(context, () => setLines({}, text), text));
}

export async function listHistory({ settings }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const count = request.query.get('count') ?? '';
  if (!/^-?\d{1,19}$/.test(count)) throw invalidArgument('"count" must be a number.');
  const changes = await settings.history(Number(count));
  return sealedJson(
    request,
    changes.flatMap(({ id, madeMs, text }) =>
      text === undefined ? [] : [{ restoreId: id, createTime: wireTime(madeMs), data: text }],
    ),
  );
}

export async function restoreFromHistory(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const id = requiredParameter(request, 'restoreId');
  const text = await context.settings.pastText(id);
  if (text === undefined)
    throw new AdminError('XMinioConfigError', `The configuration history has no entry ${id.slice(0, 100)} to restore.`);
  const done = await edit(context, (stored) => setLines(stored, text));
  await context.settings.forget(id);
  return changed(request, done);
}

export async function clearHistory({ settings }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const id = requiredParameter(request, 'restoreId');
  await (id === 'all' ? settings.forgetAll() : settings.forget(id));
  return { empty: 200 };
}

const latest = async ({ environment, settings }: AdminContext): Promise<Settings> =>
  new Settings(environment, await settings.read());

async function edit(context: AdminContext, make: (stored: StoredSettings) => Edit, typed?: string): Promise<Edit> {
  let done: Edit | undefined;
  await context.settings.change(async (stored) => {
    done = refusing(() => make(stored));
    await checkSettings(context, done.stored, done.targets);
    return done.stored;
  }, typed);
  if (done === undefined) throw new Error('assertion failed: a stored change has been applied');
  return done;
}

/** Reports whether the change is already applied, and which of its settings have no effect in mts. */
function changed(request: AdminRequest, { targets, idle }: Edit): AdminResponse {
  request.note({ setting: [...new Set(targets.map(({ subsystem }) => subsystem.name))].join(',') });
  const isLive = targets.every(({ subsystem }) => subsystemNamed(subsystem.name)?.isLive === true);
  return {
    empty: 200,
    headers: {
      ...(isLive && { 'x-minio-config-applied': 'true' }),
      ...(idle.length > 0 && { 'x-mts-config-idle': idle.join(', ').slice(0, HEADER_MAX) }),
    },
  };
}

const HEADER_MAX = 4096;

function refusing<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new AdminError('XMinioConfigError', [error.message, error.hint].filter(Boolean).join('; '));
  }
}
