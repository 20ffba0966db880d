/**
 * The plan of a join (`admin replicate add`) as text: what each site gains and loses. Members are the sites that
 * already replicate with each other. A returning site was a member before, and adopts the state of the current members.
 */
import { sanitize } from '../../../shared/base/index.js';
import type { JoinChange, JoinEffect, Sides } from '../../../shared/client/index.js';

const LABELS: Readonly<Record<JoinEffect, string>> = {
  bucketsAdded: '+ Buckets',
  versionsAdded: '+ Object versions',
  objectsOverwritten: '~ Existing keys that get a new current version',
  identitiesAdded: '+ Identities',
  locksAdded: '+ Retentions and legal holds on existing versions, unless changed later here',
  expiryKept: "! Own expiration rules, which will apply to its copies of the members' objects",
  expiryMerged: '~ Buckets whose expiration rules differ among them, where the latest will apply to all',
  accessRevoked: '- Access that the returning site has revoked',
  versionsQuarantined: '- Object versions, moved to the quarantine',
  objectsHidden: "- Objects hidden by the members' delete markers",
  markersRemoved: '- Delete markers',
  bucketsRemoved: '- Buckets',
  settingsReplaced: '~ Bucket settings, replaced or removed',
  propertiesReplaced: "~ Object tags and folder objects, replaced by the members'",
  identitiesRemoved: '- Identities',
  identitiesReplaced: "~ Identities, replaced by the members'",
};

export function joinPlanText({ members, joiners }: Sides, changes: readonly JoinChange[]): string {
  const section = (title: string, name: string): string[] => {
    const lines = changes
      .filter(({ site }) => site === name)
      .map(({ effect, count, examples, isMinimum }) => {
        const shown = [...examples, ...(count > examples.length ? ['...'] : [])].join(', ');
        return `  ${LABELS[effect]}: ${isMinimum === true ? 'at least ' : ''}${count} (${shown})`;
      });
    return [title, ...(lines.length > 0 ? lines : ['  No changes'])];
  };
  return [
    ...section(`${members.length === 1 ? 'Member' : 'Members'} ${members.map(({ name }) => name).join(', ')}`, ''),
    ...joiners.flatMap(({ name, isReturning }) => section(`${isReturning ? 'Returning' : 'New'} site ${name}`, name)),
  ]
    .map((line) => sanitize(line))
    .join('\n');
}
