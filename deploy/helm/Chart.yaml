apiVersion: v2
name: redoubt
description: Intrusion-tolerance infrastructure for mission-critical services
type: application
version: 0.5.0
appVersion: "0.5.0"
annotations:
  redoubt/data-format: "21"
# StatefulSets that count from 1, and tokens that name their node.
kubeVersion: ">=1.30.0-0"
