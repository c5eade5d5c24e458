{{- if .Values.backup.enabled }}
{{- $name := include "paddock.chart.name" . }}
{{- $backupLabels := include "paddock.chart.backupLabels" . }}
{{- $globalClass := include "paddock.chart.globalClass" (list . (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print $name "-backups"))) }}
{{- $login := .Values.logins.superUserSecret -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-backups
  annotations: {helm.sh/resource-policy: keep{{ with $globalClass }}, paddock/global-storage-class: {{ quote . }}{{ end }}}
  labels: {{ $backupLabels }}
spec:
  {{- include "paddock.chart.claim" (list .Values.backup $globalClass) | nindent 2 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {{ $backupLabels }}
spec:
  suspend: {{ .Values.backup.suspend }}
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 21600
      template:
        {{- include "paddock.chart.backupPod" . | nindent 8 }}
          containers:
            - name: backup
              {{- include "paddock.chart.container" . | nindent 14 }}
              # With etcd keys or protected znodes, add `--digest, super` and put the password into the Secret below.
              command: [paddock, backup, {{ if $login }}--digest, super, {{ end }}--keep, {{ quote .Values.backup.keepDays }}, /backups/paddock]
              env:
                - name: PADDOCK_SERVER
                  value: {{ range until (int .Values.replicas) }}{{ if . }},{{ end }}{{ $name }}-{{ . }}.{{ $name }}-headless:2181{{ end }}
                - name: PADDOCK_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: {{ $login | default (print $name "-backup") }}, key: password, optional: {{ not $login }}}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
              volumeMounts:
                - {name: backups, mountPath: /backups}
{{- end }}
