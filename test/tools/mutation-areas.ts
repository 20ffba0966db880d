/** The code that deletes data or grants access, and the tests that must notice its mutants. */

export const STAGES = ['quick', 'slow', 'processes'] as const;

/** Each stage lists prefixes of paths below test/, the most relevant first. Only `processes` mutates the bundles too. */
interface Area extends Partial<Record<(typeof STAGES)[number], string>> {
  readonly sources: RegExp;
}

export const AREAS: Readonly<Record<string, Area>> = {
  policy: {
    sources: /^src\/iam\/policy\//,
    quick: 'iam/policy/conditions iam/policy/stored iam/policy/decisions iam/policy/narrowings iam/policy/containment',
    slow: 'iam/policy/ iam/grantor doctor/differences s3/authorization-context s3/access.test s3/handlers/public-access admin/delegation',
  },
  'object-lock': {
    sources: /^src\/(?:bucket\/(?:legal-hold|object-lock|retention|version-lock)|store\/write\/set-lock)/,
    quick: 'bucket/object-lock',
    slow: 'bucket/strict-documents s3/handlers/object-lock store/object-lock store/record-order s3/handlers/replica sites/precedence',
  },
  lifecycle: {
    sources: /^src\/(?:bucket\/(?:expiry|lifecycle|lifecycle-check)\.|store\/scan\/bucket-expiry)/,
    quick: 'bucket/expiry bucket/lifecycle bucket/strict-documents',
    slow: 'store/scan/bucket-expiry store/scan/current-state s3/handlers/lifecycle store/model/',
  },
  quorum: {
    sources: /^src\/store\/(?:quorum|record-order|read\/(?:read-version|merge-versions))/,
    quick: 'store/quorum store/read/read-version store/read/merge-versions',
    slow: 'store/record-order store/read/during-commit store/same-version store/failures store/successive-outages',
    processes: 'simulation/',
  },
  authorization: {
    sources: /^src\/(?:s3\/access\/|admin\/authorization)/,
    quick: 's3/access/',
    slow: 's3/authorization-context s3/access.test s3/handlers/replica admin/delegation server/authorization-guard server/revocation server/authorization-paths server/access-model',
    processes: 'admin/permissions',
  },
  commit: {
    sources: /^src\/store\/write\/(?:transaction|recovery|interrupted|revisions|only-copy|delete|remove-from)/,
    quick: 'store/write/transaction store/write/interrupted store/write/delete',
    slow: 'store/write/ store/record-order store/contract store/failures store/concurrency store/successive-outages',
    processes: 'simulation/',
  },
  heal: {
    sources: /^src\/store\/heal\/(?:classify|heal-object|heal-version|object-state|remove-stale|journal|drive-heal)\./,
    quick: 'store/heal/object-state store/heal/journal-rounds store/heal/drive-rebuild store/heal/heal-outcomes',
    slow: 'store/heal/heal-object store/heal/journal store/heal/drive-heal store/heal/',
    processes: 'simulation/',
  },
  transfer: {
    sources: /^src\/operations\/(?:transfer|mirror)\//,
    quick:
      'operations/transfer/building-blocks operations/transfer/objects operations/transfer/downloads operations/transfer/uploads operations/transfer/selection operations/mirror/decisions operations/mirror/comparison operations/mirror/watch.test',
    slow: 'operations/transfer/ operations/mirror/',
    processes: 'commands/cp commands/rm commands/mirror commands/verified-removal commands/safe-backups e2e/transfers/',
  },
  sites: {
    sources: /^src\/sites\/(?:buckets|identities)\//,
    quick: 'sites/decisions/ sites/precedence',
    slow: 'sites/',
  },
};
