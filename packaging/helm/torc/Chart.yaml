apiVersion: v2
name: torc
description: A sharded, durable key-value store for Redis clients
type: application
version: 0.24.0
appVersion: 0.24.0
# From this version on, a StatefulSet makes a new claim for a pod whose claim was deleted.
kubeVersion: ">=1.27.0-0"
