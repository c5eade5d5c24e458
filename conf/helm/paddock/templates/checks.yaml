{{- /* Refuses values that would stop the ensemble or leave it less protected than they say. It creates no object. */}}
{{- if and (not .Values.tls.allowPlaintext) (not (and .Values.tls.clientSecret .Values.networkPolicy.enabled)) }}
  {{- fail "tls.allowPlaintext=false needs tls.clientSecret and networkPolicy.enabled=true" }}
{{- end }}
{{- if and .Values.backup.enabled .Values.etcd.enabled (not .Values.logins.superUserSecret) }}
  {{- fail "a backup of etcd's keys needs a login: set logins.superUserSecret" }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- /* The servers know their list, not spec.replicas, which is 0 during a restore. */}}
  {{- $before := 0 }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- if eq .name "ZOO_SERVERS" }}{{ $before = len (regexFindAll "server\\.[0-9]+=" .value -1) }}{{ end }}
  {{- end }}
  {{- $after := int $.Values.replicas }}
  {{- $majority := add1 (div $before 2) }}
  {{- if lt $after $majority }}
    {{- fail (printf "cannot shrink from %d to %d servers: at least %d must remain in one step" $before $after $majority) }}
  {{- end }}
  {{- $observed := eq (int .status.observedGeneration) (int .metadata.generation) }}
  {{- $settled := and $observed (eq (int .status.readyReplicas) $before) (eq (int .status.updatedReplicas) $before) }}
  {{- if and (ne $after $before) (not $settled) }}
    {{- fail (printf "cannot change the number of servers until all %d pods are updated and ready" $before) }}
  {{- end }}
{{- end }}
