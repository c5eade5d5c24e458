# Three servers. Clients connect to paddock:2181. See docs/kubernetes.md.
# scripts/manifests generates this file from conf/helm/paddock.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: paddock
  labels: {app.kubernetes.io/name: paddock}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
---
apiVersion: v1
kind: Service
metadata:
  name: paddock
  labels: {app.kubernetes.io/name: paddock}
spec:
  selector: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
  ports:
    - {name: client, port: 2181}
---
# The etcd API and service discovery. The servers open these ports only if ZOO_CFG_EXTRA says so.
apiVersion: v1
kind: Service
metadata:
  name: paddock-etcd
  labels: {app.kubernetes.io/name: paddock}
spec:
  selector: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
  ports:
    - {name: etcd, port: 2379}
---
# DNS and stale queries continue without a quorum, when no pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: paddock-discovery
  labels: {app.kubernetes.io/name: paddock}
spec:
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
  ports:
    - {name: consul, port: 8500}
    - {name: dns, port: 8600, protocol: UDP}
    - {name: dns-tcp, port: 8600}
---
# The servers need each other's names before they are ready. Without a quorum, this Service also leads to the admin port,
# to read-only mode and to etcd's serializable reads.
apiVersion: v1
kind: Service
metadata:
  name: paddock-headless
  labels: {app.kubernetes.io/name: paddock}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
  ports:
    - {name: client, port: 2181}
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
    - {name: admin, port: 8080}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: paddock
  labels: {app.kubernetes.io/name: paddock}
spec:
  replicas: 3
  serviceName: paddock-headless
  # A new ensemble starts only when all of its servers run.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0}
  selector:
    matchLabels: {app.kubernetes.io/name: paddock}
  template:
    metadata:
      labels: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Two servers on one machine are lost together.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: paddock, app.kubernetes.io/component: paddock}
      terminationGracePeriodSeconds: 60
      containers:
        - name: paddock
          image: paddock
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command:
            - bash
            - -ec
            - |-
              ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) exec /docker-entrypoint.sh zkServer.sh start-foreground
          env:
            - name: ZOO_SERVERS
              value: >-
                server.1=paddock-0.paddock-headless:2888:3888;2181
                server.2=paddock-1.paddock-headless:2888:3888;2181
                server.3=paddock-2.paddock-headless:2888:3888;2181
            # Otherwise a pod that ZOO_SERVERS does not list would start a cluster of its own.
            - {name: ZOO_STANDALONE_ENABLED, value: "false"}
            # The transaction log must be on the volume.
            - {name: ZOO_DATA_LOG_DIR, value: ""}
            - {name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr, ruok, mntr"}
            # For etcd, add paddock.etcd.port=2379. For discovery, add paddock.discovery.httpPort=8500 paddock.discovery.dnsPort=8600.
            - name: ZOO_CFG_EXTRA
              value: >-
                quorumListenOnAllIPs=true
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: etcd, containerPort: 2379}
            - {name: consul, containerPort: 8500}
            - {name: dns, containerPort: 8600, protocol: UDP}
          # The server keeps serving until all nodes have removed the pod from the Services. Otherwise its clients could
          # reconnect to an address that no longer answers, and wait for their connect timeout.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
          # Loading a large tree takes time.
          startupProbe:
            exec: &live
              command: [bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2181 && printf ruok >&3 && [[ $(cat <&3) == imok ]]']
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            exec: *live
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A rolling update replaces the next pod only after this one is ready.
          readinessProbe:
            exec:
              command: [/usr/share/paddock/image/pod-ready.sh]
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
