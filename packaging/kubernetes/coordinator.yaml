apiVersion: v1
kind: Service
metadata: {name: swath}
spec:
  selector: {app.kubernetes.io/name: swath}
  ports: [{name: grpc, port: 7420}]
  publishNotReadyAddresses: true # a failing launcher must not cut running workers off from the coordinator
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: swath}
spec:
  serviceName: swath
  replicas: 1 # each replica would be a separate coordinator
  podManagementPolicy: Parallel # otherwise, a pod that is not ready blocks the update that fixes it
  selector: {matchLabels: {app.kubernetes.io/name: swath}}
  template:
    metadata: {labels: {app.kubernetes.io/name: swath}}
    spec:
      serviceAccountName: swath
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch # keeps the permissions of the private keys
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # A sidecar starts before the launcher, and stops after it.
        - name: coordinator
          restartPolicy: Always
          image: swath
          args: [coordinator, --listen=0.0.0.0:7420, --advertise=swath:7420, --hide-tokens]
          env:
            - {name: SWATH_HOME, value: /data/swath}
          ports: [{name: grpc, containerPort: 7420}]
          startupProbe: {grpc: {port: 7420}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 600}
          readinessProbe: {grpc: {port: 7420}, timeoutSeconds: 5}
          livenessProbe: {grpc: {port: 7420}, timeoutSeconds: 10, failureThreshold: 6}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {cpu: "2", memory: 4Gi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      containers:
        # It shares the coordinator's home directory, so it needs no token.
        - name: launcher
          image: swath
          args: [launch, kubernetes, --image=$(WORKER_IMAGE), --max=$(MAX_WORKERS), --pod=/etc/swath/pod.json]
          env:
            - {name: SWATH_HOME, value: /data/swath}
            - {name: KUBECACHEDIR, value: /tmp/kubectl}
          envFrom: [{configMapRef: {name: swath}}]
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: "1", memory: 1Gi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/swath}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: swath}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 50Gi}}}
