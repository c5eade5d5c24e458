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
