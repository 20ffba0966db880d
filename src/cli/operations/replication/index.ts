/** Bucket replication rules. */
export type { ReplicationRule } from '../../../shared/bucket/index.js';
export { readTags } from '../objects/tags.js';
export { readRulesFile, ruleJson, rulesJson } from './rule-json.js';
export {
  addRule,
  chosenArn,
  getRules,
  parseKinds,
  parseRemoteBucket,
  putRules,
  removeRule,
  updateRule,
} from './rules.js';
