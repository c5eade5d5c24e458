{{- /* Refuses values that would stop the ensemble or leave it less protected than they say. It creates no object. */}}
{{- if and .Values.tls.clientSecret (not (kindIs "bool" .Values.tls.allowPlaintext)) }}
  {{- fail "with tls.clientSecret, port 2181 would still serve clients without TLS or a certificate: set tls.allowPlaintext=false and networkPolicy.enabled=true to keep them off it, or tls.allowPlaintext=true to admit them" }}
{{- end }}
{{- if and (not (include "paddock.chart.allowsPlaintext" .)) (not (and .Values.tls.clientSecret .Values.networkPolicy.enabled)) }}
  {{- fail "tls.allowPlaintext=false needs tls.clientSecret and networkPolicy.enabled=true" }}
{{- end }}
{{- if and .Values.backup.enabled .Values.etcd.enabled (not .Values.logins.superUserSecret) }}
  {{- fail "a backup of etcd's keys needs a login: set logins.superUserSecret" }}
{{- end }}
{{- $name := include "paddock.chart.name" . }}
{{- /* The name of a CronJob has at most 52 characters. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" $name) }}
  {{- fail "the name of the release must start with a letter, and have no dot and at most 45 characters; or set fullnameOverride" }}
{{- end }}
{{- /* .Release is the only object that all charts of a release share. */}}
{{- $claim := print "paddock/" $name }}
{{- if hasKey .Release $claim }}
  {{- fail (printf "two Paddock charts of this release would be named %s: set fullnameOverride for one of them, but not for one that has data under this name" $name) }}
{{- end }}
{{- $_ := set .Release $claim true }}
{{- if and .Values.image.tag (contains ":" (base .Values.image.repository)) }}
  {{- fail "image.repository has a tag or a digest: move the tag to image.tag, or set image.tag to an empty string" }}
{{- end }}
{{- if gt (len (.Values.leaderPriorities | default list)) (int .Values.replicas) }}
  {{- fail "leaderPriorities has more entries than there are replicas" }}
{{- end }}
{{- range .Values.extraConfig }}
  {{- if regexMatch "^((server|group|weight)\\.[0-9]+|dynamicConfigFile|reconfigEnabled|standaloneEnabled|peerType|data(Log)?Dir|clientPort(Address)?)=" . }}
    {{- fail (printf "extraConfig cannot have %s: the chart sets the members, the directories and the client port" .) }}
  {{- end }}
  {{- if and (hasPrefix "4lw.commands.whitelist=" .) (not (regexMatch "[=,](ruok|\\*)(,|$)" .)) }}
    {{- fail "4lw.commands.whitelist must include ruok, which the liveness probe sends" }}
  {{- end }}
{{- end }}
{{- range $key, $_ := pick (.Values.podLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/component" }}
  {{- fail (printf "podLabels cannot have %s, because the Services select by it: use another label" $key) }}
{{- end }}
{{- $variables := list "ZOO_MY_ID" "ZOO_DATA_DIR" }}
{{- range (include "paddock.chart.serverPod" . | fromYaml).containers }}{{ range .env }}
  {{- if has .name $variables }}
    {{- fail (printf "extraEnv cannot have %s, which is already set: remove it, and put settings into extraConfig" .name) }}
  {{- end }}
  {{- $variables = append $variables .name }}
{{- end }}{{ end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- /* The servers know their list, not spec.replicas, which is 0 during a restore. */}}
  {{- $before := 0 }}
  {{- $settings := "" }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- if eq .name "ZOO_SERVERS" }}{{ $before = len (regexFindAll "server\\.[0-9]+=" .value -1) }}{{ end }}
    {{- if eq .name "ZOO_CFG_EXTRA" }}{{ $settings = .value }}{{ end }}
  {{- end }}
  {{- $after := int $.Values.replicas }}
  {{- $majority := add1 (div $before 2) }}
  {{- if lt $after $majority }}
    {{- fail (printf "cannot shrink from %d to %d servers: at least %d must remain in one step" $before $after $majority) }}
  {{- end }}
  {{- $observed := eq (int .status.observedGeneration) (int .metadata.generation) }}
  {{- $settled := and $observed (eq (int .status.readyReplicas) $before) (eq (int .status.updatedReplicas) $before) }}
  {{- /* A single pod has no rollout to disturb, and may have refused to start alone. */}}
  {{- if and (ne $after $before) (not $settled) (gt $before 1) }}
    {{- fail (printf "cannot change the number of servers until all %d pods are updated and ready" $before) }}
  {{- end }}

  {{- /* Servers can connect to each other only if their modes are neighbors. */}}
  {{- $modes := list "off" "accept" "connect" "require" }}
  {{- $from := int (include "paddock.chart.peerTlsStep" $settings) }}
  {{- $to := int (include "paddock.chart.peerTlsStep" (include "paddock.chart.settings" $)) }}
  {{- if and (ne $from $to) (gt (max $before $after) 1) (gt (int .spec.replicas) 0) }}
    {{- if not (has (int (sub $to $from)) (list -1 1)) }}
      {{- fail (printf "cannot change TLS between servers from %s to %s in one step: the order of tls.peerMode is %s"
          (index $modes $from) (index $modes $to) (join ", " (rest $modes))) }}
    {{- else if not $settled }}
      {{- fail (printf "cannot change TLS between servers until all %d pods are updated and ready" $before) }}
    {{- end }}
  {{- end }}

  {{- include "paddock.chart.checkQuorum" (list $ . $before) }}
{{- end }}
