apiVersion: v2
name: paddock
description: A ZooKeeper-compatible coordination service
version: 0.8.0
appVersion: 0.8.0
