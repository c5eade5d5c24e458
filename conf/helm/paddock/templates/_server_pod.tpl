{{- /* The spec of a server's pod. It depends on no lookup except the name's, so an upgrade with the same values restarts nothing. */}}
{{- define "paddock.chart.serverPod" -}}
{{- $name := include "paddock.chart.name" . }}
{{- $serverLabels := include "paddock.chart.serverLabels" . }}
{{- $secrets := dict "client-tls" .Values.tls.clientSecret "peer-tls" .Values.tls.peerSecret "jaas" .Values.logins.jaasSecret
    "session" .Values.logins.sessionSecret -}}
{{- include "paddock.chart.pod" . }}
# Two servers on one machine are lost together.
affinity:
  {{- with .Values.affinity }}{{ toYaml . | nindent 2 }}{{ end }}
  {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{ $serverLabels }}
  {{- end }}
{{- if ne .Values.zoneSpread "none" }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: {{ eq .Values.zoneSpread "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
    labelSelector:
      matchLabels: {{ $serverLabels }}
{{- end }}
terminationGracePeriodSeconds: 60
containers:
  - name: paddock
    {{- include "paddock.chart.container" . | nindent 4 }}
    command:
      - bash
      - -ec
      - |-
        ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) exec /docker-entrypoint.sh zkServer.sh start-foreground
    env:
      - name: ZOO_SERVERS
        value: >-
          {{- range until (int .Values.replicas) }}
          server.{{ add1 . }}={{ $name }}-{{ . }}.{{ $name }}-headless:2888:3888;2181
          {{- end }}
      # Otherwise a pod that ZOO_SERVERS does not list would start a cluster of its own.
      - {name: ZOO_STANDALONE_ENABLED, value: "false"}
      # The transaction log must be on the volume.
      - {name: ZOO_DATA_LOG_DIR, value: ""}
      - {name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr, ruok, mntr"}
      {{- with .Values.logins.superUserSecret }}
      - name: SUPER_DIGEST
        valueFrom:
          secretKeyRef: {name: {{ quote . }}, key: digest}
      {{- end }}
      {{- if .Values.etcd.enabled }}
      - name: POD_NAME
        valueFrom:
          fieldRef: {fieldPath: metadata.name}
      {{- end }}
      {{- /* Before the settings, which may refer to them as $(NAME). */}}
      {{- with .Values.extraEnv }}{{ toYaml . | nindent 6 }}{{ end }}
      # For etcd, add paddock.etcd.port=2379. For discovery, add paddock.discovery.httpPort=8500 paddock.discovery.dnsPort=8600.
      - name: ZOO_CFG_EXTRA
        value: >-
          {{- include "paddock.chart.settings" . | nindent 10 }}
    ports:
      - {name: client, containerPort: 2181}
      - {name: quorum, containerPort: 2888}
      - {name: election, containerPort: 3888}
      - {name: etcd, containerPort: 2379}
      - {name: consul, containerPort: 8500}
      - {name: dns, containerPort: 8600, protocol: UDP}
      {{- if .Values.tls.clientSecret }}
      - {name: secure-client, containerPort: 2281}
      {{- end }}
      {{- if include "paddock.chart.hasMetrics" . }}
      - {name: metrics, containerPort: 7000}
      {{- end }}
    # The server keeps serving until all nodes have removed the pod from the Services. Otherwise its clients could
    # reconnect to an address that no longer answers, and wait for their connect timeout.
    lifecycle:
      preStop:
        exec:
          command: [sleep, "5"]
    # Loading a large tree takes time.
    startupProbe:
      exec: &live
        command: [bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2181 && printf ruok >&3 && [[ $(cat <&3) == imok ]]']
      periodSeconds: 2
      timeoutSeconds: 5
      failureThreshold: 900
    livenessProbe:
      exec: *live
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 6
    # A rolling update replaces the next pod only after this one is ready.
    readinessProbe:
      exec:
        command: [/usr/share/paddock/image/pod-ready.sh]
      periodSeconds: 5
      timeoutSeconds: 10
    resources:
      {{- toYaml .Values.resources | nindent 6 }}
    volumeMounts:
      - {name: data, mountPath: /data}
      {{- range $volume, $secret := $secrets }}{{ if $secret }}
      - {name: {{ $volume }}, mountPath: /secrets/{{ $volume }}, readOnly: true}
      {{- end }}{{ end }}
      {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 6 }}{{ end }}
{{- if or (compact (values $secrets)) .Values.extraVolumes }}
{{- /* Without fsGroup, the files of a Secret belong to root and its group. A server refuses a world-readable session secret. */}}
{{- $mode := include "paddock.chart.ids" . | contains "fsGroup" | ternary "0440" "0444" }}
volumes:
  {{- range $volume, $secret := $secrets }}{{ if $secret }}
  - name: {{ $volume }}
    secret: {secretName: {{ quote $secret }}, defaultMode: {{ eq $volume "session" | ternary "0440" $mode }}}
  {{- end }}{{ end }}
  {{- with .Values.extraVolumes }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
{{- end }}

{{- /* Identifies the pod template, so that an upgrade knows which pods it will replace. Comments and layout do not count. */}}
{{- define "paddock.chart.serverChecksum" -}}
{{- $metadata := include "paddock.chart.podMetadata" (list . (include "paddock.chart.serverLabels" .) dict) }}
{{- list (fromYaml $metadata) (include "paddock.chart.serverPod" . | fromYaml) | toJson | sha256sum | trunc 16 }}
{{- end }}
