{{- $name := include "paddock.chart.name" . }}
{{- $labels := include "paddock.chart.labels" . }}
{{- $serverLabels := include "paddock.chart.serverLabels" . }}
{{- $selector := include "paddock.chart.serverLabels" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with (.Values.service).type }}
  type: {{ . }}
  {{- end }}
  selector: {{ $selector }}
  ports:
    {{- if include "paddock.chart.allowsPlaintext" . }}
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
  {{- with (.Values.etcd.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with (.Values.etcd.service).type }}
  type: {{ . }}
  {{- end }}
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
  {{- with (.Values.discovery.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with (.Values.discovery.service).type }}
  type: {{ . }}
  {{- end }}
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
    {{- if include "paddock.chart.hasMetrics" . }}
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
  {{- $annotations := dict }}
  {{- with include "paddock.chart.path" . }}{{ $_ := set $annotations "paddock/dependency" . }}{{ end }}
  {{- $globalClass := include "paddock.chart.globalClass" (list . (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
  {{- with $globalClass }}{{ $_ := set $annotations "paddock/global-storage-class" . }}{{ end }}
  {{- with $annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # A new ensemble starts only when all of its servers run.
  podManagementPolicy: Parallel
  {{- /* The API server rejects rollingUpdate beside OnDelete. Server-side apply removes it only if it has set it. */}}
  updateStrategy:
    {{- if eq (toString (.Values.updateStrategy).type) "OnDelete" }}
    type: OnDelete
    rollingUpdate: null
    {{- else }}
    type: RollingUpdate
    rollingUpdate: {partition: {{ include "paddock.chart.lowestReplaced" .Values.updateStrategy }}}
    {{- end }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      {{- $checksum := dict "paddock/checksum" (include "paddock.chart.serverChecksum" .) }}
      {{- include "paddock.chart.podMetadata" (list . $serverLabels $checksum) | nindent 6 }}
    spec:
      {{- include "paddock.chart.serverPod" . | nindent 6 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "paddock.chart.claim" (list .Values.storage $globalClass) | nindent 8 }}
