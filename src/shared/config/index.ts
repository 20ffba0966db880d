/**
 * config: the server configuration stored on the drives: each setting's type, default and description, the `key=value`
 * syntax, and the configuration files of older MinIO releases. It does no I/O and applies no setting.
 */
export * from './stored.js';
export { Settings, variablesOf, type Environment } from './settings.js';
export { nameOf, parseConfigTarget, type ConfigTarget } from './config-target.js';
export { maskedLines, resetLines, setLines, type Edit } from './lines.js';
export { exportedLines, exportedTarget, shownTarget } from './shown-lines.js';
export { COMMENT, SUBSYSTEMS, settingNamed, subsystemNamed, type SettingName } from './table/index.js';
export type { Setting, Subsystem } from './table/setting.js';
export { normalizedValue } from './value-types.js';
export { openStored, readConfigJson, type ConfigJson } from './config-json/read.js';
