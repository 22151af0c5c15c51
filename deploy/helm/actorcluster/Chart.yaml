apiVersion: v2
name: actorcluster
description: An ActorCluster of standalone nodes, or of an application that hosts a node
type: application
version: 0.9.0
appVersion: "0.9.0"
kubeVersion: ">=1.27.0-0"
