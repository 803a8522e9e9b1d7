{{/* The pod template of a broker group. Takes (list ROOT GROUP_NAME GROUP_VALUES). */}}
{{- define "flotilla.brokerPod" -}}
{{- $root := first . }}
{{- $name := index . 1 }}
{{- $group := last . }}
{{- $setName := print (include "flotilla.fullname" $root) "-" $name }}
{{- $selector := include "flotilla.selector" (list $root "broker" $name) }}
{{- $config := include "flotilla.brokerConfig" . }}
{{- $podName := fromYaml "{ name: FLOTILLA_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }" }}
{{- /* A broker reads its advertised address only at startup, so a new domain must restart it. */}}
{{- $domain := ($root.Values.site).domain | default "" -}}
metadata:
  labels: {{- include "flotilla.podLabels" (list $root $selector $group) | nindent 4 }}
  annotations: {{- merge (dict "checksum/config" (sha256sum (print $config $domain))) $group.podAnnotations | toYaml | nindent 4 }}
spec:
  # Must cover the preStop hook and the shutdown, in which a broker moves its leadership and clients away.
  terminationGracePeriodSeconds: {{ int $group.terminationGracePeriodSeconds }}
  {{- include "flotilla.podSpec" (list $root (include "flotilla.withSpread" (list $group $selector) | fromYaml)) | nindent 2 }}
  {{- include "flotilla.fields" (dict "initContainers" $group.extraInitContainers) | indent 2 }}
  containers:
    - name: broker
      args: [broker, start, -c, /etc/flotilla/broker.yaml]
      ports:
        - { name: tcp-client, containerPort: 10911 }
        - { name: tcp-vip, containerPort: 10909 }
        - { name: peer, containerPort: 10912 }
        - { name: admin, containerPort: 10913 }
        {{- range $protocol, $port := include "flotilla.protocolPorts" $root | fromYaml }}
        - { name: {{ $protocol }}, containerPort: {{ $port }} }
        {{- end }}
      {{- include "flotilla.lifecycle" (list $group "/readyz") | nindent 6 }}
      {{- include "flotilla.container" (list $root $group $podName) | nindent 6 }}
        - { name: config, mountPath: /etc/flotilla, readOnly: true }
        - { name: data, mountPath: /var/lib/flotilla }
        {{- include "flotilla.secretMounts" (list $root "server") | indent 8 }}
        {{- include "flotilla.archiveMounts" (list $root ($root.Values.archive).readOnly) | indent 8 }}
    {{- include "flotilla.items" $group.extraContainers | indent 4 }}
  volumes:
    {{- include "flotilla.items" $group.extraVolumes | indent 4 }}
    - name: config
      configMap: { name: {{ $setName }} }
    {{- include "flotilla.secretVolumes" (list $root "server") | indent 4 }}
    {{- include "flotilla.archiveVolumes" $root | indent 4 }}
{{- end }}
