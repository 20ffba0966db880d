/** All stored settings. Commands, validation, help, environment variables and the docs derive from this table. */
import * as identities from './identities.js';
import { EVENT_TARGETS, LAMBDA_WEBHOOK, LOG_TARGETS } from './messages.js';
import * as serving from './serving.js';
import { idle, type Setting, type Subsystem } from './setting.js';

/** In display order. */
export const SUBSYSTEMS = [
  serving.SITE,
  serving.API,
  serving.STORAGE_CLASS,
  serving.COMPRESSION,
  serving.SCANNER,
  serving.HEAL,
  serving.DRIVE,
  serving.ILM,
  serving.BATCH,
  serving.BROWSER,
  identities.IDENTITY_OPENID,
  identities.IDENTITY_LDAP,
  identities.IDENTITY_TLS,
  identities.IDENTITY_PLUGIN,
  identities.POLICY_PLUGIN,
  ...LOG_TARGETS,
  ...EVENT_TARGETS,
  LAMBDA_WEBHOOK,
  serving.ETCD,
  serving.SUBNET,
  serving.CALLHOME,
  serving.REGION,
  serving.CACHE,
  identities.POLICY_OPA,
] as const;

type NamesIn<S> = S extends Subsystem<infer Name, infer Key> ? `${Name}.${Key}` : never;
/** A subsystem and one of its keys, such as `api.root_access`. */
export type SettingName = NamesIn<(typeof SUBSYSTEMS)[number]>;

/** The `comment` setting, which every subsystem has. */
export const COMMENT: Setting = idle('comment', 'sentence', '', 'free-text comment', { isFormer: true });

const byName = new Map<string, Subsystem>(SUBSYSTEMS.map((subsystem) => [subsystem.name, subsystem]));

export const subsystemNamed = (name: string): Subsystem | undefined => byName.get(name);

export const settingNamed = ({ settings }: Subsystem, key: string): Setting | undefined =>
  key === COMMENT.key ? COMMENT : settings.find((setting) => setting.key === key);
