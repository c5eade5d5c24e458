{{- /* Named templates are shared with a parent chart, which may itself be called paddock. */}}

{{- /* The aliases that lead from the root chart to this one, such as "paddock" or "kafka/zk". Empty for the root chart. */}}
{{- define "paddock.chart.path" -}}
{{ .Template.BasePath | trimSuffix "/templates" | splitList "/charts/" | rest | join "/" }}
{{- end }}

{{- /* The name of the StatefulSet, and the prefix of all other names. A renamed StatefulSet gets empty volumes, so the rule
must never change. Chart 0.2.0 always used the release's name, and `helm template` cannot tell an upgrade from an installation.
A dependency therefore gets another name only where 0.2.0 could not be installed. */}}
{{- define "paddock.chart.name" -}}
{{- $path := include "paddock.chart.path" . }}
{{- $release := .Release.Name }}
{{- $valid := "^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$" }}
{{- if .Values.fullnameOverride }}
  {{- .Values.fullnameOverride }}
{{- else if not $path }}
  {{- $release }}
{{- else if and (regexMatch $valid $release) (not (include "paddock.chart.parentHasReleaseName" .)) }}
  {{- $release }}
{{- else if include "paddock.chart.ownsReleaseName" . }}
  {{- $release }}
{{- else }}
  {{- $name := printf "%s-%s" $release (replace "/" "-" $path) }}
  {{- if regexMatch $valid $name }}
    {{- $name }}
  {{- else }}
    {{- $stem := regexReplaceAll "^[^a-z]+" (regexReplaceAll "[^a-z0-9]+" (lower $name) "-") "" | default "paddock" }}
    {{- printf "%s-%s" (trunc 36 $stem | trimSuffix "-") (sha256sum $name | trunc 8) }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Not empty if the template CHART.fullname of a chart above this one gives the release's name, as that of `helm create` does
for a release whose name contains the chart's. A chart that only wraps its dependencies has no such template. */}}
{{- define "paddock.chart.parentHasReleaseName" -}}
{{- range $parent := .Template.BasePath | splitList "/charts/" | initial }}
  {{- if contains $parent $.Release.Name }}
    {{- $context := dict "Chart" (dict "Name" $parent) "Values" (pick $.Values "global") "Release" $.Release "Template" $.Template }}
    {{- /* An empty definition does not replace an existing one. */}}
    {{- $call := printf `{{ define "%[1]s.fullname" }}{{ end }}{{ template "%[1]s.fullname" . }}` $parent }}
    {{- if eq (tpl $call $context | trim) $.Release.Name }}true{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Not empty if this dependency already runs under the release's name. Chart 0.2.0 wrote no annotation. */}}
{{- define "paddock.chart.ownsReleaseName" -}}
{{- $path := include "paddock.chart.path" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- $hasSelector := deepEqual .spec.selector.matchLabels (dict "app.kubernetes.io/name" $.Release.Name) }}
  {{- $hasContainer := eq (first .spec.template.spec.containers).name "paddock" }}
  {{- if and $hasSelector $hasContainer (eq (dig "metadata" "annotations" "paddock/dependency" $path .) $path) }}true{{ end }}
{{- end }}
{{- end }}

{{- /* The user and group ids of the pods, one per line. `helm upgrade --reuse-values` brings no defaults of newer values. */}}
{{- define "paddock.chart.ids" -}}
{{- $openshift := toString .Values.openshift }}
{{- $detected := and (ne $openshift "false") (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- if not (or (eq $openshift "true") $detected) }}
  {{- range $key := list "runAsUser" "runAsGroup" "fsGroup" }}
    {{- $id := 1000 }}
    {{- if kindIs "map" $.Values.podSecurityContext }}{{ $id = index $.Values.podSecurityContext $key }}{{ end }}
    {{- if not (kindIs "invalid" $id) }}{{ printf "%s: %d\n" $key (int64 $id) }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* The container's memory limit in MiB, rounded down; 0 if there is none. */}}
{{- define "paddock.chart.memoryMiB" -}}
{{- $quantity := ((.Values.resources).limits).memory | default 0 | toString | trim }}
{{- $suffix := regexFind "([KMGTPE]i|[numkMGTPE])$" $quantity }}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
    "Ki" 1024 "Mi" 1048576 "Gi" 1073741824
    "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 }}
{{- $bytes := mulf (trimSuffix $suffix $quantity | float64) (get $factors $suffix) }}
{{- minf (divf $bytes 1048576) 2147483647 | floor | int64 }}
{{- end }}

{{- define "paddock.chart.hasMetrics" -}}
{{ if or (.Values.metrics).enabled .Values.prometheus.podMonitor }}true{{ end }}
{{- end }}

{{- /* The first part of a repository is a registry if it has a dot or a port, or is localhost. */}}
{{- define "paddock.chart.image" -}}
{{- $repository := .Values.image.repository }}
{{- with (.Values.global).imageRegistry }}
  {{- $prefix := print (trimSuffix "/" .) "/" }}
  {{- if not (hasPrefix $prefix $repository) }}
    {{- $repository = print $prefix (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") }}
  {{- end }}
{{- end }}
{{- $repository }}{{ with .Values.image.tag }}:{{ . }}{{ end }}
{{- end }}

{{- /* Empty for the namespace's default account. */}}
{{- define "paddock.chart.serviceAccount" -}}
{{- with .Values.serviceAccount }}
  {{- if .name }}{{ .name }}{{ else if .create }}{{ include "paddock.chart.name" $ }}{{ end }}
{{- end }}
{{- end }}

{{- /* Takes a list: the root context, the chart's labels as YAML, and the chart's annotations as a dict. */}}
{{- define "paddock.chart.podMetadata" -}}
{{- $values := (first .).Values }}
{{- $labels := index . 1 -}}
labels: {{ with $values.podLabels }}{{ merge (fromYaml $labels) . | toJson }}{{ else }}{{ $labels }}{{ end }}
{{- with merge (last .) ($values.podAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{- /* What the specs of all pods share. */}}
{{- define "paddock.chart.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
{{- with include "paddock.chart.serviceAccount" . }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}{{ if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}{{ end }}
securityContext:
  runAsNonRoot: true
  {{- with include "paddock.chart.ids" . }}{{ trim . | nindent 2 }}{{ end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- $pullSecrets := .Values.image.pullSecrets | default list }}
{{- range (.Values.global).imagePullSecrets }}
  {{- if kindIs "map" . }}{{ $pullSecrets = append $pullSecrets .name }}{{ else }}{{ $pullSecrets = append $pullSecrets . }}{{ end }}
{{- end }}
{{- with uniq $pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* The pod template of a Job with the backups' volume, up to its containers. The servers' pod affinities would keep it from
being scheduled. */}}
{{- define "paddock.chart.backupPod" -}}
metadata:
  # Not the servers' label, or their Service would send clients here.
  {{- include "paddock.chart.podMetadata" (list . (include "paddock.chart.backupLabels" .) dict) | nindent 2 }}
spec:
  restartPolicy: Never
  {{- include "paddock.chart.pod" . | nindent 2 }}
  {{- with (.Values.affinity).nodeAffinity }}
  affinity: {nodeAffinity: {{ toJson . }}}
  {{- end }}
  volumes:
    - name: backups
      persistentVolumeClaim: {claimName: {{ include "paddock.chart.name" . }}-backups}
{{- end }}

{{- define "paddock.chart.container" -}}
image: {{ include "paddock.chart.image" . }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /* Takes a list: the root context, and the existing StatefulSet or claim, if any. Its class is immutable, so it keeps the global
class that its annotation records. Chart 0.3.0 ignored that class, and wrote no annotation. */}}
{{- define "paddock.chart.globalClass" -}}
{{- $global := (first .).Values.global | default dict }}
{{- with last . }}
  {{- dig "metadata" "annotations" "paddock/global-storage-class" "" . }}
{{- else }}
  {{- or $global.storageClass $global.defaultStorageClass "" }}
{{- end }}
{{- end }}

{{- /* Takes a list: the values with size and className, and the global class. As in other charts, "-" means no class. */}}
{{- define "paddock.chart.claim" -}}
accessModes: [ReadWriteOnce]
{{- with (first .).className | default (last .) }}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{- end }}
resources:
  requests: {storage: {{ (first .).size }}}
{{- end }}

{{- /* How far the given settings have turned on TLS between servers: 0 (off), 1 (accept), 2 (connect) or 3 (require). */}}
{{- define "paddock.chart.peerTlsStep" -}}
{{- $both := regexMatch "(^|\\s)portUnification=true" . }}
{{- if contains "sslQuorum=true" . }}{{ ternary 2 3 $both }}{{ else }}{{ ternary 1 0 $both }}{{ end }}
{{- end }}

{{- /* The settings of zoo.cfg, one per line. */}}
{{- define "paddock.chart.settings" -}}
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
{{- if .Values.logins.sessionSecret }}
sessionSecretFile=/secrets/session/session-secret
{{- end }}
{{- if .Values.etcd.enabled }}
paddock.etcd.port=2379
paddock.etcd.tls={{ not (empty .Values.tls.clientSecret) }}
{{- /* Clients that follow the member list may run in other namespaces. */}}
paddock.etcd.advertiseClientUrl=http{{ if .Values.tls.clientSecret }}s{{ end }}://$(POD_NAME).{{ include "paddock.chart.name" . }}-headless.{{ .Release.Namespace }}.svc:2379
{{- end }}
{{- if .Values.discovery.enabled }}
paddock.discovery.httpPort=8500
paddock.discovery.dnsPort=8600
{{- end }}
{{- if include "paddock.chart.hasMetrics" . }}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
{{- end }}
{{- $memory := int64 (include "paddock.chart.memoryMiB" .) }}
{{- if and (gt $memory 0) (not (regexMatch "(^| )(zookeeper\\.)?paddock\\.maxMemoryMiB=" (join " " .Values.extraConfig))) }}
paddock.maxMemoryMiB={{ $memory }}
{{- end }}
{{- range .Values.extraConfig }}
{{ . }}
{{- end }}
{{- end }}

{{- /* Not empty if clients may use port 2181. The value may be unset only without TLS. */}}
{{- define "paddock.chart.allowsPlaintext" -}}
{{- if ne (toString .Values.tls.allowPlaintext) "false" }}true{{ end }}
{{- end }}
