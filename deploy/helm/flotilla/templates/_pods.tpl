{{/* Takes a dict, and renders its fields that are not empty, each on a new line. */}}
{{- define "flotilla.fields" -}}
{{- range $field, $value := . }}
{{- if $value }}
{{ dict $field $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list, which may be empty, and renders its items, each on a new line. */}}
{{- define "flotilla.items" -}}
{{- with . }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The fields that all pods have. Takes (list ROOT POD_VALUES). */}}
{{- define "flotilla.podSpec" -}}
{{- $values := (first .).Values -}}
enableServiceLinks: false
automountServiceAccountToken: {{ ($values.serviceAccount).automountServiceAccountToken | default false }}
{{- include "flotilla.fields" (dict "serviceAccountName" (include "flotilla.serviceAccount" (first .))) }}
securityContext: {{- toYaml $values.security.podSecurityContext | nindent 2 }}
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- include "flotilla.fields" (pick (last .) "nodeSelector" "tolerations" "priorityClassName" "affinity" "topologySpreadConstraints") }}
{{- end }}

{{/* The fields that all containers have. Takes (list ROOT POD_VALUES [ENV_VARIABLE...]). Ends with its volumeMounts. */}}
{{- define "flotilla.container" -}}
{{- $root := first . }}
{{- $pod := index . 1 }}
{{- $image := $root.Values.image }}
{{- $repository := required "set image.repository to the image that you built from deploy/Dockerfile" $image.repository -}}
image: {{ print $repository ":" ($image.tag | default $root.Chart.AppVersion) (empty $image.digest | ternary "" (print "@" $image.digest)) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- include "flotilla.fields" (dict "env" (concat (slice . 2) ($pod.extraEnv | default list)) "envFrom" $pod.extraEnvFrom) }}
resources: {{- toYaml $pod.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts: {{- include "flotilla.items" $pod.extraVolumeMounts | indent 2 }}
{{- end }}

{{/* A server's probes and preStop hook. Takes (list POD_VALUES READINESS_PATH). */}}
{{- define "flotilla.lifecycle" -}}
{{- $pod := first . -}}
startupProbe:
  httpGet: { path: /startupz, port: admin }
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: {{ div (add1 $pod.startupTimeoutSeconds) 2 }}
livenessProbe:
  httpGet: { path: /livez, port: admin }
  timeoutSeconds: 5
readinessProbe:
  httpGet: { path: {{ last . | quote }}, port: admin }
  periodSeconds: 5
  timeoutSeconds: 5
{{- with min (dig "preStopSeconds" 5 $pod) $pod.terminationGracePeriodSeconds }}
# The pod must leave its Services before SIGTERM makes it drain, or its clients could reconnect to it.
lifecycle:
  preStop: { sleep: { seconds: {{ . }} } }
{{- end }}
{{- end }}

{{/* Returns a server's values with `spread` translated into Kubernetes fields. Takes (list POD_VALUES SELECTOR). */}}
{{- define "flotilla.withSpread" -}}
{{- $pod := deepCopy (first .) }}
{{- $selector := dict "matchLabels" (fromYaml (last .)) }}
{{- $constraints := list }}
{{- if eq $pod.spread.zones "required" }}
  {{- $constraints = append $constraints (dict "maxSkew" 1 "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" "DoNotSchedule" "minDomains" 3) }}
{{- else if eq $pod.spread.zones "preferred" }}
  {{- $constraints = append $constraints (dict "maxSkew" 1 "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" "ScheduleAnyway") }}
{{- end }}
{{- if eq $pod.spread.nodes "required" }}
  {{- $field := "requiredDuringSchedulingIgnoredDuringExecution" }}
  {{- $terms := append (dig "affinity" "podAntiAffinity" $field list $pod) (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector) }}
  {{- $pod = mergeOverwrite $pod (dict "affinity" (dict "podAntiAffinity" (dict $field $terms))) }}
{{- else if eq $pod.spread.nodes "preferred" }}
  {{- $constraints = append $constraints (dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway") }}
{{- end }}
{{- $constraints = $pod.topologySpreadConstraints | default $constraints }}
{{- range $constraints }}
  {{- $_ := set . "labelSelector" (.labelSelector | default $selector) }}
{{- end }}
{{- set $pod "topologySpreadConstraints" $constraints | toYaml }}
{{- end }}

{{/*
Maps volume names to the Secrets and files that a pod needs. A client pod receives no private keys of the servers.
Takes (list ROOT "server"|"client"|"archive"). Only brokers and restore Jobs receive the archive's Secrets.
*/}}
{{- define "flotilla.secrets" -}}
{{- $root := first . }}
{{- $isServer := eq (last .) "server" }}
{{- if eq (last .) "archive" }}
{{- with ($root.Values.archive).secretName }}
archive-key: { name: {{ quote . }}, files: [s3.key] }
{{- end }}
{{- with ($root.Values.archive).caSecretName }}
archive-ca: { name: {{ quote . }}, files: [ca.crt] }
{{- end }}
{{- else }}
{{- with $root.Values.security.auth.secretName }}
auth: { name: {{ quote . }}, files: [admin.key{{ if $isServer }}, secrets.key{{ end }}] }
{{- end }}
{{- with include "flotilla.tlsSecret" (list $root "tls") }}
tls: { name: {{ quote . }}, files: [ca.crt{{ if $isServer }}, tls.crt, tls.key{{ end }}] }
{{- end }}
{{- with and $isServer (include "flotilla.tlsSecret" (list $root "peerTls")) }}
peer-tls: { name: {{ quote . }}, files: [ca.crt, tls.crt, tls.key] }
{{- end }}
{{- if $isServer }}{{ include "flotilla.identitySecrets" $root }}{{ end }}
{{- end }}
{{- end }}

{{/* Takes the same list as flotilla.secrets. */}}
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
{{- if and (eq (last .) "server") (include "flotilla.acceptsServiceAccounts" (first .)) }}
- name: kubernetes
  projected:
    defaultMode: 288 # 0440
    sources:
      - serviceAccountToken: { path: token }
      - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}
{{- end }}

{{/* Mounts whole directories, because Kubernetes does not update a subPath mount when a certificate is renewed. */}}
{{- define "flotilla.secretMounts" -}}
{{- range $volume, $_ := include "flotilla.secrets" . | fromYaml }}
- { name: {{ $volume }}, mountPath: /etc/flotilla-{{ $volume }}, readOnly: true }
{{- end }}
{{- if and (eq (last .) "server") (include "flotilla.acceptsServiceAccounts" (first .)) }}
- { name: kubernetes, mountPath: /etc/flotilla-kubernetes, readOnly: true }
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
    {{- include "flotilla.secretMounts" (list $root "client") | indent 4 }}
{{- end }}

{{/* The labels of a pod. The selector's labels take precedence. Takes (list ROOT SELECTOR POD_VALUES). */}}
{{- define "flotilla.podLabels" -}}
{{ merge (fromYaml (index . 1)) ((last .).podLabels | default dict) ((first .).Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* The claim of a broker's volume. Takes the group's storage values. */}}
{{- define "flotilla.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ .size }} } }
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The spec of a NetworkPolicy that allows egress. Takes (list ROOT COMPONENTS RULES). */}}
{{- define "flotilla.egressPolicy" -}}
{{- $root := first . }}
{{- $release := omit (include "flotilla.selector" (list $root "broker") | fromYaml) "app.kubernetes.io/component" -}}
podSelector:
  matchLabels: {{- toYaml $release | nindent 4 }}
  matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [{{ index . 1 }}] }]
policyTypes: [Egress]
# An egress policy denies whatever it does not list, so it must also allow DNS and the rest of the cluster.
egress:
  - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
  - to:
      - podSelector:
          matchLabels: {{- toYaml $release | nindent 12 }}
      {{- include "flotilla.items" ($root.Values.site).allowFrom | indent 6 }}
  {{- include "flotilla.items" (last .) | indent 2 }}
{{- end }}
