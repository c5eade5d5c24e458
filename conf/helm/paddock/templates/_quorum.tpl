{{- /* Fails if this upgrade would stop a ready pod that the quorum needs while another pod is down. Takes a list: the root context,
the existing StatefulSet, and the number of its servers.

With podManagementPolicy Parallel, a rollout goes down from the highest pod, and ignores lower pods and the disruption budget. It
waits at a pod that is not ready, and afterwards has a server to spare. So only the first pod at which it acts matters. */}}
{{- define "paddock.chart.checkQuorum" -}}
{{- $root := first . }}
{{- $live := index . 1 }}
{{- $servers := int (last .) }}
{{- $checksum := include "paddock.chart.serverChecksum" $root }}
{{- $lowest := int (include "paddock.chart.lowestReplaced" $root.Values.updateStrategy) }}
{{- $startsRollout := or (ne (dig "metadata" "annotations" "paddock/checksum" "" $live.spec.template) $checksum)
    (lt $lowest (int (include "paddock.chart.lowestReplaced" $live.spec.updateStrategy))) }}

{{- $down := list }}
{{- $stopped := "" }}
{{- range $number := reverse (until $servers) }}
  {{- $name := printf "%s-%d" $live.metadata.name $number }}
  {{- $pod := lookup "v1" "Pod" $root.Release.Namespace $name }}
  {{- $ready := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $ready = true }}{{ end }}
  {{- end }}
  {{- if not $ready }}
    {{- $down = prepend $down $name }}
  {{- else if and (not $down) (not $stopped) (ge $number $lowest) }}
    {{- if ne (dig "metadata" "annotations" "paddock/checksum" "" $pod) $checksum }}{{ $stopped = $name }}{{ end }}
  {{- end }}
{{- end }}

{{- $bareQuorum := eq (sub $servers (len $down)) (add1 (div $servers 2)) }}
{{- /* The override names a revision, so that it expires although later upgrades reuse the values. */}}
{{- $allowed := eq (int $root.Values.allowQuorumLossInRevision) $root.Release.Revision }}
{{- if and $startsRollout $stopped $down $bareQuorum (not $allowed) }}
  {{- $prefix := "" }}
  {{- with include "paddock.chart.path" $root }}{{ $prefix = print (replace "/" "." .) "." }}{{ end }}
  {{- fail (printf (cat "this upgrade would stop %[1]s, which the quorum needs because these pods are not ready: %[2]s."
      "Repair them first. If they need this upgrade, run it with --set %[3]supdateStrategy.type=OnDelete, delete them,"
      "and when they are ready, upgrade with --set %[3]supdateStrategy.type=RollingUpdate."
      "To accept an outage, add --set %[3]sallowQuorumLossInRevision=%[4]d. helm rollback is never refused")
      $stopped (join " " $down) $prefix $root.Release.Revision) }}
{{- end }}
{{- end }}

{{- /* The number of the lowest pod that the given updateStrategy replaces. With OnDelete, it is above all pods. */}}
{{- define "paddock.chart.lowestReplaced" -}}
{{- $strategy := . | default dict }}
{{- eq (toString $strategy.type) "OnDelete" | ternary 2147483647 (int ($strategy.rollingUpdate).partition) }}
{{- end }}
