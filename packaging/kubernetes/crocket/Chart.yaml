apiVersion: v2
name: crocket
description: "Crocket, Apache RocketMQ rebuilt in C: a replicated cluster"
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
