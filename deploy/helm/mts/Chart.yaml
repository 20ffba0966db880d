apiVersion: v2
name: mts
description: An S3 server on MinIO's drive format, as one node or a cluster
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: '>=1.25.0-0'
