# yaml-language-server: $schema=apply.schema.json
# The nodes of compose.yaml apply this file when they start. See docs/guides/provisioning.md.
buckets: []
users: []

# For example, with APP_SECRET_KEY in the nodes' environment:
#
# buckets:
#   - name: uploads
#     versioning: { Status: Enabled }
# users:
#   - accessKey: app
#     secretKey: $(env:APP_SECRET_KEY)
#     policies: [readwrite]
