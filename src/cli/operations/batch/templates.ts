/** YAML templates for batch job definitions. Optional fields are commented out, so that none applies by accident. */
const FILTER = `    # filter:                       # all given conditions must hold
    #   newerThan: 7d               # age below this
    #   olderThan: 12h              # age above this
    #   createdAfter: 2025-01-01T00:00:00Z
    #   createdBefore: 2026-01-01T00:00:00Z
    #   tags:                       # at least one must match; values may contain * and ?
    #     - key: project
    #       value: "alpha*"
    #   metadata:                   # at least one must match
    #     - key: content-type
    #       value: "image/*"`;

const reporting = (indent: string): string =>
  `# notify:                       # receives the final report as a JSON POST
#   endpoint: https://hooks.example.com/batch
#   token: Bearer TOKEN         # sent as the Authorization header
retry:
  attempts: 3                   # for each object
  delay: 250ms`.replace(/^/gm, indent);

const REPLICATE = `replicate:
  apiVersion: v1
  # Exactly one side has an endpoint and credentials; the other side is this server.
  # To pull instead of push, move them to the source.
  source:
    type: minio                     # minio on both sides copies all versions; s3 copies only the latest
    bucket: SOURCE-BUCKET
    # prefix: logs/                 # one prefix or a list
  target:
    type: minio
    bucket: TARGET-BUCKET
    # prefix: backup/               # put in front of every key
    endpoint: https://HOST:9000
    # path: auto                    # on: path-style requests; off: virtual-hosted-style
    credentials:
      accessKey: ACCESS-KEY
      secretKey: SECRET-KEY
      # sessionToken: TOKEN
  flags:
${FILTER}
${reporting('    ')}
`;

const KEYROTATE = `keyrotate:
  apiVersion: v1
  bucket: BUCKET
  # prefix: reports/
  encryption:
    type: sse-kms                   # or sse-s3, without key and context
    key: KMS-KEY-NAME
    # context: eyJ0ZWFtIjoiYSJ9     # base64 of a JSON object
  flags:
${FILTER}
    #   kmskeyid: OLD-KEY-NAME      # only objects that use this key
${reporting('    ')}
`;

const EXPIRE = `expire:
  apiVersion: v1
  bucket: BUCKET
  prefix: PREFIX                    # one prefix or a list; omit it for the whole bucket
  # The first rule that matches the latest version of a key applies. Versions are deleted permanently.
  # Preview the result with: mts batch start --dry-run
  rules:
    - type: object                  # the latest version is an object
      olderThan: 90d
      # name: "*.tmp"               # pattern for the whole key
      # createdBefore: 2025-01-01T00:00:00Z
      # tags:                       # all must match; values may contain * and ?
      #   - key: project
      #     value: "alpha*"
      # metadata:                   # all must match
      #   - key: content-type
      #     value: "image/*"
      # size:
      #   greaterThan: 1MiB
      #   lessThan: 1GiB
      purge:
        retainVersions: 1           # keep this many of the newest versions; 0 deletes all
    # - type: deleted               # the latest version is a delete marker
    #   olderThan: 30d
${reporting('  ')}
`;

export const TEMPLATES: ReadonlyMap<string, string> = new Map([
  ['replicate', REPLICATE],
  ['keyrotate', KEYROTATE],
  ['expire', EXPIRE],
]);
