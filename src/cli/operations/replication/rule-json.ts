/** Converts replication rules to and from the JSON format of `replicate export`, which is the same as in mc. */
import { checkReplication, type ReplicationRule } from '../../../shared/bucket/index.js';
import { defineSchema, readJson } from '../../../shared/encoding/index.js';
import { readDocumentFile } from '../input/document-file.js';

const status = (isOn: boolean): { readonly Status: string } => ({ Status: isOn ? 'Enabled' : 'Disabled' });

export function ruleJson(rule: ReplicationRule): object {
  const { prefix } = rule;
  const tags = rule.tags.map(([Key, Value]) => ({ Key, Value }));
  const isAnd = tags.length > 1 || (tags.length === 1 && prefix !== '');
  return {
    ID: rule.id,
    ...status(rule.isEnabled),
    Priority: rule.priority,
    DeleteMarkerReplication: status(rule.deleteMarkers),
    DeleteReplication: status(rule.deletes),
    Destination: { Bucket: rule.arn, ...(rule.storageClass !== '' && { StorageClass: rule.storageClass }) },
    Filter: {
      ...(!isAnd && prefix !== '' && { Prefix: prefix }),
      And: isAnd ? { ...(prefix !== '' && { Prefix: prefix }), Tags: tags } : {},
      Tag: (isAnd ? undefined : tags[0]) ?? {},
    },
    SourceSelectionCriteria: { ReplicaModifications: status(rule.replicaModifications) },
    ExistingObjectReplication: status(rule.existingObjects),
  };
}

export const rulesJson = (rules: readonly ReplicationRule[]): object => ({ Rules: rules.map(ruleJson), Role: '' });

const configurationSchema = defineSchema((v) => {
  const options = { ignoreCase: true };
  const text = v.nullish(v.string(), '');
  const toggle = v.nullish(v.fields({ Status: v.nullish(v.oneOf(['Enabled', 'Disabled', '']), '') }, options), {});
  const tag = v.fields({ Key: text, Value: text }, options);
  const and = v.fields({ Prefix: text, Tags: v.nullish(v.array(tag), []) }, options);
  const rule = v.fields(
    {
      ID: text,
      Status: v.oneOf(['Enabled', 'Disabled']),
      Priority: v.nullish(v.pipe(v.number(), v.safeInteger()), 0),
      DeleteMarkerReplication: toggle,
      DeleteReplication: toggle,
      ExistingObjectReplication: toggle,
      SourceSelectionCriteria: v.nullish(v.fields({ ReplicaModifications: toggle }, options), {}),
      Destination: v.fields({ Bucket: v.string(), StorageClass: text }, options),
      Filter: v.pipe(
        v.nullish(v.fields({ Prefix: text, And: v.nullish(and, {}), Tag: v.nullish(tag, {}) }, options), {}),
        v.check(
          ({ Prefix, And, Tag }) =>
            [Prefix, And.Prefix || And.Tags.length, Tag.Key || Tag.Value].filter(Boolean).length < 2,
          'expected only one of Prefix, Tag and And',
        ),
      ),
    },
    options,
  );
  return v.fields({ Rules: v.array(rule), Role: text }, options);
});

/** Throws UsageError. */
export function readRulesFile(file: string): Promise<readonly ReplicationRule[]> {
  return readDocumentFile(file, 'replication configuration', (text) => {
    const { Rules, Role } = readJson(configurationSchema, text);
    const rules = Rules.map(({ Filter: { Prefix, And, Tag }, ...rule }): ReplicationRule => ({
      id: rule.ID,
      isEnabled: rule.Status === 'Enabled',
      priority: rule.Priority,
      arn: Role || rule.Destination.Bucket,
      prefix: Prefix || And.Prefix,
      tags: (Tag.Key + Tag.Value === '' ? And.Tags : [Tag]).map(({ Key, Value }) => [Key, Value]),
      storageClass: rule.Destination.StorageClass,
      deleteMarkers: rule.DeleteMarkerReplication.Status === 'Enabled',
      deletes: rule.DeleteReplication.Status === 'Enabled',
      existingObjects: rule.ExistingObjectReplication.Status === 'Enabled',
      replicaModifications: rule.SourceSelectionCriteria.ReplicaModifications.Status !== 'Disabled',
    }));
    checkReplication(rules);
    return rules;
  });
}
