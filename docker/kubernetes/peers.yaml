# Monolithic mode with three replicas over one bucket, without volumes: docs/peers.md
#
#   kubectl create configmap tempo --from-file=tempo.yaml=config/peers.yaml
#   kubectl create secret generic tempo-bucket --from-literal=S3_BUCKET=… --from-literal=S3_ENDPOINT=… \
#       --from-literal=S3_ACCESS_KEY=… --from-literal=S3_SECRET_KEY=…
#   kubectl apply -f docker/kubernetes/peers.yaml
#
# Set the image to your build of docker/Dockerfile first.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tempo
  labels: {app.kubernetes.io/name: tempo}
spec:
  replicas: 3
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app.kubernetes.io/name: tempo}
  template:
    metadata:
      labels: {app.kubernetes.io/name: tempo}
    spec:
      terminationGracePeriodSeconds: 90
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: tempo}
      containers:
        - name: tempo
          image: registry.example.com/tempo:1
          args: ["-config.file=/etc/tempo/tempo.yaml", "-config.expand-env"]
          envFrom:
            - secretRef: {name: tempo-bucket}
          ports:
            - {name: http, containerPort: 3200}
            - {name: peers, containerPort: 9095}
            - {name: otlp-grpc, containerPort: 4317}
            - {name: otlp-http, containerPort: 4318}
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
          # The ports open when the block list has been read.
          startupProbe:
            httpGet: {path: /status/version, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /status/version, port: http}
            timeoutSeconds: 5
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/tempo, readOnly: true}
            - {name: scratch, mountPath: /var/tempo}
      volumes:
        - name: config
          configMap: {name: tempo}
        # A cache of recent blocks. With peers.log: local, use a StatefulSet with volumes instead.
        - name: scratch
          emptyDir: {}
---
# Replicas call each other by pod address, so port 9095 needs no service.
apiVersion: v1
kind: Service
metadata:
  name: tempo
  labels: {app.kubernetes.io/name: tempo}
spec:
  selector: {app.kubernetes.io/name: tempo}
  ports:
    - {name: http, port: 3200, targetPort: http}
    - {name: otlp-grpc, port: 4317, targetPort: otlp-grpc}
    - {name: otlp-http, port: 4318, targetPort: otlp-http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tempo
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: tempo}
---
# Only replicas may call port 9095.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tempo
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: tempo}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}, {port: otlp-grpc}, {port: otlp-http}]
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: tempo}
      ports: [{port: peers}]
