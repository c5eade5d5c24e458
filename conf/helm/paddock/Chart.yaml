apiVersion: v2
name: paddock
description: A ZooKeeper-compatible coordination service
version: 0.9.0
appVersion: 0.9.0
