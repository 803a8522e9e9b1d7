{{/* The fields that all pods have. Takes (list ROOT POD_VALUES). */}}
{{- define "flotilla.podSpec" -}}
{{- $values := (first .).Values -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{- toYaml $values.security.podSecurityContext | nindent 2 }}
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field, $value := pick (last .) "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ dict $field $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{/* The fields that all containers have. Takes (list ROOT POD_VALUES). */}}
{{- define "flotilla.container" -}}
{{- $root := first . }}
{{- $image := $root.Values.image }}
{{- $repository := required "set image.repository to the image that you built from deploy/Dockerfile" $image.repository -}}
image: {{ print $repository ":" ($image.tag | default $root.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
resources: {{- toYaml (last .).resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Takes the pod's values. */}}
{{- define "flotilla.probes" -}}
startupProbe:
  httpGet: { path: /startupz, port: admin }
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: {{ div (add1 .startupTimeoutSeconds) 2 }}
livenessProbe:
  httpGet: { path: /livez, port: admin }
  timeoutSeconds: 5
readinessProbe:
  httpGet: { path: /readyz, port: admin }
  periodSeconds: 5
  timeoutSeconds: 5
{{- end }}

{{/* Spreads the selected pods over nodes and zones. Takes (list SPREAD_VALUES SELECTOR). */}}
{{- define "flotilla.spread" -}}
{{- $spread := first . }}
{{- $selector := index . 1 }}
{{- if or (ne $spread.zones "none") (eq $spread.nodes "preferred") }}
topologySpreadConstraints:
  {{- if ne $spread.zones "none" }}
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    {{- if eq $spread.zones "required" }}
    whenUnsatisfiable: DoNotSchedule
    minDomains: 3
    {{- else }}
    whenUnsatisfiable: ScheduleAnyway
    {{- end }}
    labelSelector:
      matchLabels: {{- $selector | nindent 8 }}
  {{- end }}
  {{- if eq $spread.nodes "preferred" }}
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: {{- $selector | nindent 8 }}
  {{- end }}
{{- end }}
{{- if eq $spread.nodes "required" }}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {{- $selector | nindent 12 }}
{{- end }}
{{- end }}

{{/*
Maps volume names to the Secrets and files that a pod needs. A client pod receives no private keys of the servers.
Takes (list ROOT "server"|"client").
*/}}
{{- define "flotilla.secrets" -}}
{{- $root := first . }}
{{- $isServer := eq (last .) "server" }}
{{- with $root.Values.security.auth.secretName }}
auth: { name: {{ quote . }}, files: [admin.key{{ if $isServer }}, secrets.key{{ end }}] }
{{- end }}
{{- with include "flotilla.tlsSecret" (list $root "tls") }}
tls: { name: {{ quote . }}, files: [ca.crt{{ if $isServer }}, tls.crt, tls.key{{ end }}] }
{{- end }}
{{- with and $isServer (include "flotilla.tlsSecret" (list $root "peerTls")) }}
peer-tls: { name: {{ quote . }}, files: [ca.crt, tls.crt, tls.key] }
{{- end }}
{{- end }}

{{/* Takes (list ROOT "server"|"client"). */}}
{{- define "flotilla.secretVolumes" -}}
{{- range $volume, $secret := include "flotilla.secrets" . | fromYaml }}
- name: {{ $volume }}
  secret:
    secretName: {{ quote $secret.name }}
    defaultMode: 288 # 0440
    items:
      {{- range $secret.files }}
      - { key: {{ . }}, path: {{ . }} }
      {{- end }}
{{- end }}
{{- end }}

{{/* Mounts whole directories, because Kubernetes does not update a subPath mount when a certificate is renewed. */}}
{{- define "flotilla.secretMounts" -}}
{{- range $volume, $_ := include "flotilla.secrets" . | fromYaml }}
- { name: {{ $volume }}, mountPath: /etc/flotilla-{{ $volume }}, readOnly: true }
{{- end }}
{{- end }}

{{/* The options with which the CLI connects from one of the release's pods. */}}
{{- define "flotilla.connectionOptions" -}}
--namesrv {{ include "flotilla.address" . }}
{{- if .Values.security.auth.secretName }} --credentials /etc/flotilla-auth/admin.key{{ end }}
{{- if include "flotilla.tlsSecret" (list . "tls") }} --ca /etc/flotilla-tls/ca.crt{{ end }}
{{- end }}

{{/* A container that runs a CLI command as the administrator. Takes (list ROOT NAME COMMAND). Ends with its volumeMounts. */}}
{{- define "flotilla.cliContainer" -}}
{{- $root := first . -}}
- name: {{ index . 1 | quote }}
  args: {{ print (last .) " --timeout 1m " (include "flotilla.connectionOptions" $root) | splitList " " | toJson }}
  {{- include "flotilla.container" (list $root $root.Values.jobs) | nindent 2 }}
  volumeMounts: {{- include "flotilla.secretMounts" (list $root "client") | indent 4 }}
{{- end }}

{{/* The labels of a pod. The selector's labels take precedence. Takes (list SELECTOR POD_VALUES). */}}
{{- define "flotilla.podLabels" -}}
{{ merge (fromYaml (first .)) (last .).podLabels | toYaml }}
{{- end }}

{{/* The claim of a broker's volume. Takes the group's storage values. */}}
{{- define "flotilla.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ .size }} } }
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
