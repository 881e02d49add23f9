apiVersion: v2
name: dcp
description: A connection pooler for PostgreSQL and CockroachDB
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.25.0-0"
