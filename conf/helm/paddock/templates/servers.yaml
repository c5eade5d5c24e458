{{- $name := include "paddock.chart.name" . }}
{{- $labels := include "paddock.chart.labels" . }}
{{- $serverLabels := include "paddock.chart.serverLabels" . }}
{{- $selector := include "paddock.chart.selector" . }}
{{- $secrets := dict "client-tls" .Values.tls.clientSecret "peer-tls" .Values.tls.peerSecret "jaas" .Values.logins.jaasSecret -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector: {{ $selector }}
  ports:
    {{- if .Values.tls.allowPlaintext }}
    - {name: client, port: 2181}
    {{- end }}
    {{- if .Values.tls.clientSecret }}
    - {name: secure-client, port: 2281}
    {{- end }}
---
# The etcd API and service discovery. The servers open these ports only if ZOO_CFG_EXTRA says so.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-etcd
  labels: {{ $labels }}
spec:
  selector: {{ $selector }}
  ports:
    - {name: etcd, port: 2379}
---
# DNS and stale queries continue without a quorum, when no pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-discovery
  labels: {{ $labels }}
spec:
  publishNotReadyAddresses: true
  selector: {{ $selector }}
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
  name: {{ $name }}-headless
  labels: {{ $labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $selector }}
  ports:
    - {name: client, port: 2181}
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
    - {name: admin, port: 8080}
    {{- if .Values.tls.clientSecret }}
    - {name: secure-client, port: 2281}
    {{- end }}
    {{- if .Values.etcd.enabled }}
    - {name: etcd, port: 2379}
    {{- end }}
    {{- if .Values.prometheus.podMonitor }}
    - {name: metrics, port: 7000}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $selector }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  {{- with include "paddock.chart.path" . }}
  annotations: {paddock/dependency: {{ quote . }}}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # A new ensemble starts only when all of its servers run.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $serverLabels }}
    spec:
      {{- include "paddock.chart.pod" . | nindent 6 }}
      # Two servers on one machine are lost together.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $serverLabels }}
      {{- if ne .Values.zoneSpread "none" }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ eq .Values.zoneSpread "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{ $serverLabels }}
      {{- end }}
      terminationGracePeriodSeconds: 60
      containers:
        - name: paddock
          {{- include "paddock.chart.container" . | nindent 10 }}
          command:
            - bash
            - -ec
            - |-
              {{- if eq (int .Values.replicas) 1 }}
              {{- /* A lone server asks no peer, and a rollback or a new installation skips checks.yaml. The file is that of the last start. */}}
              if grep -qs '^server\.2=' "$ZOO_DATA_DIR/conf/zoo.cfg"; then
                echo "This volume belongs to a larger ensemble and may lack writes. Set replicas to its earlier value." >&2
                exit 1
              fi
              {{- end }}
              ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) exec /docker-entrypoint.sh zkServer.sh start-foreground
          env:
            - name: ZOO_SERVERS
              value: >-
                {{- range until (int .Values.replicas) }}
                server.{{ add1 . }}={{ $name }}-{{ . }}.{{ $name }}-headless:2888:3888;2181
                {{- end }}
            # Otherwise a pod that ZOO_SERVERS does not list would start a cluster of its own.
            - {name: ZOO_STANDALONE_ENABLED, value: "false"}
            # The transaction log must be on the volume.
            - {name: ZOO_DATA_LOG_DIR, value: ""}
            - {name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr, ruok, mntr"}
            {{- with .Values.logins.superUserSecret }}
            - name: SUPER_DIGEST
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: digest}
            {{- end }}
            {{- if .Values.etcd.enabled }}
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- end }}
            # For etcd, add paddock.etcd.port=2379. For discovery, add paddock.discovery.httpPort=8500 paddock.discovery.dnsPort=8600.
            - name: ZOO_CFG_EXTRA
              value: >-
                {{- include "paddock.chart.settings" . | nindent 16 }}
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: etcd, containerPort: 2379}
            - {name: consul, containerPort: 8500}
            - {name: dns, containerPort: 8600, protocol: UDP}
            {{- if .Values.tls.clientSecret }}
            - {name: secure-client, containerPort: 2281}
            {{- end }}
            {{- if .Values.prometheus.podMonitor }}
            - {name: metrics, containerPort: 7000}
            {{- end }}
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
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- range $volume, $secret := $secrets }}{{ if $secret }}
            - {name: {{ $volume }}, mountPath: /secrets/{{ $volume }}, readOnly: true}
            {{- end }}{{ end }}
      {{- if compact (values $secrets) }}
      {{- /* Without fsGroup, the files of a Secret belong to root and its group. */}}
      {{- $mode := include "paddock.chart.ids" . | contains "fsGroup" | ternary "0440" "0444" }}
      volumes:
        {{- range $volume, $secret := $secrets }}{{ if $secret }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote $secret }}, defaultMode: {{ $mode }}}
        {{- end }}{{ end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "paddock.chart.claim" .Values.storage | nindent 8 }}
