{{- /* The labels of the objects, and the selector of the StatefulSet. Kubernetes forbids a change to that selector, so only the names
that chart 0.2.0 never gave have the second label. */}}
{{- define "paddock.chart.labels" -}}
{{- $name := include "paddock.chart.name" . -}}
{app.kubernetes.io/name: {{ $name }}{{ if ne $name .Release.Name }}, app.kubernetes.io/component: paddock{{ end }}}
{{- end }}

{{- /* The labels of the pods. The component distinguishes them from other programs of that name, such as "zookeeper". */}}
{{- define "paddock.chart.serverLabels" -}}
{app.kubernetes.io/name: {{ include "paddock.chart.name" . }}, app.kubernetes.io/component: paddock}
{{- end }}

{{- define "paddock.chart.backupLabels" -}}
{app.kubernetes.io/name: {{ include "paddock.chart.name" . }}-backup, app.kubernetes.io/component: paddock-backup}
{{- end }}

{{- /* Not empty if a server may lack the component label, as those of chart 0.3.0 do. */}}
{{- define "paddock.chart.hasUnlabeledPods" -}}
{{- $name := include "paddock.chart.name" . }}
{{- $key := "app.kubernetes.io/component" }}
{{- $count := .Values.replicas }}
{{- /* A missing pod may be about to return from an older template. */}}
{{- $returnsLabeled := true }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $count = .spec.replicas }}
  {{- $updated := and (eq (int .status.observedGeneration) (int .metadata.generation)) (eq (int .status.updatedReplicas) (int $count)) }}
  {{- $narrowed := lookup "v1" "Service" $.Release.Namespace (print $name "-headless") | dig "spec" "selector" $key "" }}
  {{- $returnsLabeled = and (eq (get .spec.template.metadata.labels $key) "paddock") (or $updated $narrowed) }}
{{- end }}
{{- range until (int $count) }}
  {{- with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) }}
    {{- if ne (dig "metadata" "labels" $key "" .) "paddock" }}true{{ end }}
  {{- else }}
    {{- if not $returnsLabeled }}true{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* The narrowest selector that matches all servers. The pod template must not use it: narrowing would restart the pods. */}}
{{- define "paddock.chart.selector" -}}
{{- if include "paddock.chart.hasUnlabeledPods" . }}
  {{- include "paddock.chart.labels" . }}
{{- else }}
  {{- include "paddock.chart.serverLabels" . }}
{{- end }}
{{- end }}
