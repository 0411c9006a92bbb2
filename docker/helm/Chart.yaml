apiVersion: v2
name: tempo
description: A tracing backend in monolithic mode, with or without replicas, or in microservices mode
version: 0.13.0
appVersion: 0.13.0
