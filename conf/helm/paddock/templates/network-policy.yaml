{{- if .Values.networkPolicy.enabled }}
{{- $name := include "paddock.chart.name" . }}
{{- $selector := include "paddock.chart.serverLabels" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{ include "paddock.chart.labels" . }}
spec:
  podSelector:
    matchLabels: {{ $selector }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ $selector }}
    - from:
        - podSelector:
            matchLabels: {{ include "paddock.chart.backupLabels" . }}
      ports: [{port: 2181}, {port: 8080}]
    {{- /* A rule with an empty list of peers would admit all. */}}
    {{- if .Values.networkPolicy.clients }}
    - from: {{ toJson .Values.networkPolicy.clients }}
      ports:
        {{- if include "paddock.chart.allowsPlaintext" . }}
        - {port: 2181}
        {{- end }}
        {{- if .Values.tls.clientSecret }}
        - {port: 2281}
        {{- end }}
        {{- if .Values.etcd.enabled }}
        - {port: 2379}
        {{- end }}
        {{- if .Values.discovery.enabled }}
        - {port: 8500}
        - {port: 8600}
        - {port: 8600, protocol: UDP}
        {{- end }}
    {{- end }}
    {{- if .Values.networkPolicy.monitoring }}
    - from: {{ toJson .Values.networkPolicy.monitoring }}
      ports: [{port: 7000}]
    {{- end }}
{{- end }}
