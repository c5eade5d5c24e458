apiVersion: v2
name: paddock
description: A ZooKeeper-compatible coordination service
version: 0.2.0
appVersion: 0.2.0
