apiVersion: v2
name: tempo
description: A tracing backend as one process, identical instances, or components over Kafka
version: 0.8.0
appVersion: 0.8.0
