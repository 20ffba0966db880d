/** The code that deletes data or grants access, and the tests that must notice its mutants. */

export const STAGES = ['quick', 'slow', 'processes'] as const;

/** Each stage lists prefixes of paths below test/, the most relevant first. Only `processes` mutates the bundles too. */
interface Area extends Partial<Record<(typeof STAGES)[number], string>> {
  readonly sources: RegExp;
}

export const AREAS: Readonly<Record<string, Area>> = {
  policy: {
    sources: /^src\/shared\/policy\//,
    quick:
      'shared/policy/conditions shared/policy/stored shared/policy/decisions shared/policy/narrowings shared/policy/containment',
    slow: 'shared/policy/ server/iam/grantor cli/doctor/differences server/s3/authorization-context server/main/client-address server/s3/access.test server/s3/handlers/public-access server/admin/delegation',
  },
  'object-lock': {
    sources:
      /^src\/(?:shared\/bucket\/(?:legal-hold|object-lock|retention|version-lock)|engine\/store\/write\/set-lock)/,
    quick: 'shared/bucket/object-lock',
    slow: 'shared/bucket/strict-documents server/s3/handlers/object-lock engine/store/object-lock engine/store/record-order server/s3/handlers/replica',
  },
  lifecycle: {
    sources: /^src\/(?:shared\/bucket\/(?:expiry|lifecycle|lifecycle-check)\.|engine\/store\/scan\/bucket-expiry)/,
    quick: 'shared/bucket/expiry shared/bucket/lifecycle shared/bucket/strict-documents',
    slow: 'engine/store/scan/bucket-expiry engine/store/scan/current-state server/s3/handlers/lifecycle engine/store/model/',
  },
  quorum: {
    sources: /^src\/engine\/store\/(?:quorum|record-order|read\/(?:read-version|merge-versions))/,
    quick: 'engine/store/quorum engine/store/read/read-version engine/store/read/merge-versions',
    slow: 'engine/store/record-order engine/store/read/during-commit engine/store/same-version engine/store/failures engine/store/successive-outages',
    processes: 'simulation/',
  },
  authorization: {
    sources: /^src\/(?:server\/s3\/access\/|server\/admin\/authorization)/,
    quick: 'server/s3/access/',
    slow: 'server/s3/authorization-context server/main/client-address server/s3/access.test server/s3/handlers/replica server/admin/delegation server/main/authorization-guard server/main/revocation server/main/authorization-paths server/main/access-model',
    processes: 'server/admin/permissions',
  },
  commit: {
    sources: /^src\/engine\/store\/\w+\/(?:transaction|recovery|interrupted|revisions|only-copy|delete|remove-from)\./,
    quick:
      'engine/store/commit/transaction engine/store/read/interrupted engine/store/write/delete engine/store/lost-lock',
    slow: 'engine/store/commit/ engine/store/write/ engine/store/record-order engine/store/contract engine/store/failures engine/store/concurrency engine/store/successive-outages',
    processes: 'simulation/',
  },
  heal: {
    sources:
      /^src\/engine\/store\/(?:repair\/(?:classify|heal-object|heal-version|object-state)|heal\/(?:remove-stale|journal|drive-heal))\./,
    quick:
      'engine/store/repair/object-state engine/store/heal/journal-rounds engine/store/heal/drive-rebuild engine/store/heal/heal-outcomes engine/store/lost-lock',
    slow: 'engine/store/repair/ engine/store/heal/journal engine/store/heal/drive-heal engine/store/heal/',
    processes: 'simulation/',
  },
  transfer: {
    sources: /^src\/cli\/operations\/transfer\//,
    quick:
      'cli/operations/transfer/building-blocks cli/operations/transfer/objects cli/operations/transfer/replaced-source cli/operations/transfer/downloads cli/operations/transfer/uploads cli/operations/transfer/selection cli/operations/mirror/decisions cli/operations/mirror/comparison cli/operations/mirror/outcomes',
    slow: 'cli/operations/transfer/ cli/operations/mirror/',
    processes: 'commands/cp commands/rm commands/mirror commands/verified-removal commands/safe-backups e2e/transfers/',
  },
  mirror: {
    sources: /^src\/cli\/operations\/mirror\//,
    quick:
      'cli/operations/mirror/decide cli/operations/mirror/outcomes cli/operations/mirror/decisions cli/operations/mirror/comparison cli/operations/mirror/properties cli/operations/mirror/watch.test cli/operations/mirror/versions',
    slow: 'cli/operations/mirror/',
    processes: 'commands/mirror commands/safe-backups e2e/backups/ e2e/transfers/flags/',
  },
  sites: {
    sources: /^src\/server\/sites\/(?:buckets|identities|primary)\//,
    quick: 'server/sites/standing',
    slow: 'server/sites/',
  },
  sftp: {
    sources: /^src\/server\/sftp\//,
    quick: 'server/sftp/login-proof server/sftp/rename-guards',
    slow: 'server/sftp/operations server/sftp/logins server/main/client-address server/sftp/',
  },
  websites: {
    sources: /^src\/(?:server\/s3\/website\/|server\/main\/settings\/website|shared\/bucket\/website)/,
    quick: 'server/s3/website/website server/main/client-address',
    slow: 'shared/bucket/strict-documents server/s3/website/',
  },
  replication: {
    sources: /^src\/(?:server\/replication\/|engine\/store\/replication\/|shared\/bucket\/replication)/,
    quick: 'shared/bucket/replication server/replication/backlog engine/store/lost-lock',
    slow: 'server/replication/replication server/s3/handlers/replica',
    processes: 'commands/replicate server/replication/convergence',
  },
  provisioning: {
    sources: /^src\/(?:shared\/provision|server\/main\/provisioning)\//,
    quick: 'shared/provision/identities shared/provision/file shared/provision/buckets docs/apply-schema',
    slow: 'server/main/provisioning commands/apply shared/provision/order',
  },
  losses: {
    sources: /^src\/engine\/store\/(?:losses\/|repair\/diagnosis)/,
    quick: 'engine/store/losses/diagnosis engine/store/losses/standing engine/store/losses/bookkeeping',
    slow: 'engine/store/losses/loss-list commands/resize',
    processes: 'commands/losses',
  },
  space: {
    sources:
      /^src\/(?:shared\/space\/|engine\/drive\/thread\/space\/|engine\/store\/(?:space\/|scan\/set-space|scan\/space-count))/,
    quick: 'shared/space/ engine/store/space/',
    processes:
      'engine/drive/space commands/space engine/store/scan/resume engine/store/lost-lock engine/drive/local/local-drive',
  },
  resize: {
    sources:
      /^src\/(?:engine\/store\/pools\/resize|engine\/cluster\/(?:identity\/resize-mark|layout\/resize-arguments)|server\/admin\/resize\/)/,
    quick: 'engine/cluster/resize server/admin/resize engine/store/pools/resize',
    slow: 'commands/resize',
  },
};
