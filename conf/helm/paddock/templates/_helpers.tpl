{{- define "paddock.image" -}}
{{ .Values.image.repository }}{{ with .Values.image.tag }}:{{ . }}{{ end }}
{{- end }}

{{- define "paddock.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "paddock.container" -}}
image: {{ include "paddock.image" . }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "paddock.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}

{{- /* How far the given settings have turned on TLS between servers: 0 (off), 1 (accept), 2 (connect) or 3 (require). */}}
{{- define "paddock.peerTlsStep" -}}
{{- $both := regexMatch "(^|\\s)portUnification=true" . }}
{{- if contains "sslQuorum=true" . }}{{ ternary 2 3 $both }}{{ else }}{{ ternary 1 0 $both }}{{ end }}
{{- end }}

{{- /* The settings of zoo.cfg, one per line. */}}
{{- define "paddock.settings" -}}
quorumListenOnAllIPs=true
{{- with .Values.leaderPriorities }}
paddock.leaderPriority={{ range $pod, $priority := . }}{{ if $pod }},{{ end }}{{ add1 $pod }}={{ $priority }}{{ end }}
{{- end }}
{{- if .Values.tls.clientSecret }}
secureClientPort=2281
ssl.keyStore.location=/secrets/client-tls/tls.crt
ssl.trustStore.location=/secrets/client-tls/ca.crt
ssl.clientAuth={{ .Values.tls.clientAuth }}
{{- end }}
{{- if .Values.tls.peerSecret }}
sslQuorum={{ ne .Values.tls.peerMode "accept" }}
portUnification={{ ne .Values.tls.peerMode "require" }}
ssl.quorum.keyStore.location=/secrets/peer-tls/tls.crt
ssl.quorum.trustStore.location=/secrets/peer-tls/ca.crt
{{- end }}
{{- if .Values.logins.jaasSecret }}
java.security.auth.login.config=/secrets/jaas/jaas.conf
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
{{- end }}
{{- if .Values.logins.superUserSecret }}
DigestAuthenticationProvider.superDigest=$(SUPER_DIGEST)
{{- end }}
{{- if .Values.etcd.enabled }}
paddock.etcd.port=2379
paddock.etcd.tls={{ not (empty .Values.tls.clientSecret) }}
{{- /* Clients that follow the member list may run in other namespaces. */}}
paddock.etcd.advertiseClientUrl=http{{ if .Values.tls.clientSecret }}s{{ end }}://$(POD_NAME).{{ .Release.Name }}-headless.{{ .Release.Namespace }}.svc:2379
{{- end }}
{{- if .Values.discovery.enabled }}
paddock.discovery.httpPort=8500
paddock.discovery.dnsPort=8600
{{- end }}
{{- if .Values.prometheus.podMonitor }}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
{{- end }}
{{- range .Values.extraConfig }}
{{ . }}
{{- end }}
{{- end }}
