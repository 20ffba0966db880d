# yaml-language-server: $schema=apply.schema.json
# The nodes of compose.yaml apply this file at every start, which undoes changes by hand to what it declares.
# See docs/guides/provisioning.md.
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
