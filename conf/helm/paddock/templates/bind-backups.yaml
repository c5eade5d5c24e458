{{- /* With WaitForFirstConsumer, the backups' claim stays pending until a pod mounts it, and `helm --wait` would wait for the first
backup. This Job mounts it once. It cannot be a hook, because those run before the claim exists or after the wait. */}}
{{- define "paddock.chart.bindPod" -}}
{{ include "paddock.chart.backupPod" . }}
  containers:
    - name: bind
      {{- include "paddock.chart.container" . | nindent 6 }}
      command: ["true"]
      resources:
        requests: {cpu: 100m, memory: 128Mi}
      volumeMounts:
        - {name: backups, mountPath: /backups}
{{- end }}

{{- if .Values.backup.enabled }}
{{- $name := include "paddock.chart.name" . }}
{{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print $name "-backups") | dig "status" "phase" "" | ne "Bound" }}
{{- $pod := include "paddock.chart.bindPod" . }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job's pod template is immutable, so another template needs another name.
  name: {{ $name }}-bind-{{ sha256sum $pod | trunc 8 }}
  labels: {{ include "paddock.chart.backupLabels" . }}
spec:
  template:
    {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
