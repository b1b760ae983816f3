apiVersion: v2
name: crocket
description: "Crocket, Apache RocketMQ rebuilt in C: a replicated cluster"
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.25.0-0"
