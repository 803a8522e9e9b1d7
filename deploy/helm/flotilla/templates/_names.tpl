{{/*
Names, labels and values that several templates derive. A template takes the root context unless it says otherwise.

`helm upgrade --reuse-values` keeps the defaults of the installed chart, so all templates must work without the values that
an earlier chart did not have.
*/}}

{{- define "flotilla.name" -}}
{{ .Values.nameOverride | default "flotilla" }}
{{- end }}

{{/* The prefix of all object names. */}}
{{- define "flotilla.fullname" -}}
{{- $name := .Values.nameOverride | default "" }}
{{- .Values.fullnameOverride | default (contains $name .Release.Name | ternary .Release.Name (print .Release.Name "-" $name)) }}
{{- end }}

{{/* The name of the pods' service account, or nothing if they use the namespace's default. */}}
{{- define "flotilla.serviceAccount" -}}
{{- with .Values.serviceAccount }}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "flotilla.fullname" $ }}{{ end }}
{{- end }}
{{- end }}

{{- define "flotilla.cluster" -}}
{{ .Values.cluster | default .Release.Name }}
{{- end }}

{{/* The address that clients inside Kubernetes use. */}}
{{- define "flotilla.address" -}}
{{ include "flotilla.fullname" . }}.{{ .Release.Namespace }}.svc:9876
{{- end }}

{{/* The domain under which a component's pods are advertised. Takes (list ROOT "brokers"|"namesrvs"). */}}
{{- define "flotilla.podDomain" -}}
{{- $root := first . }}
{{- ($root.Values.site).domain | default (print "{service}." $root.Release.Namespace ".svc") | replace "{service}" (print (include "flotilla.fullname" $root) "-" (last .)) }}
{{- end }}

{{/* The labels of an object. The chart's own labels take precedence over commonLabels. */}}
{{- define "flotilla.labels" -}}
{{ merge (include "flotilla.chartLabels" . | fromYaml) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- define "flotilla.chartLabels" -}}
app.kubernetes.io/name: {{ include "flotilla.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Selects the pods of a component, or of one broker group. Takes (list ROOT COMPONENT [GROUP]). */}}
{{- define "flotilla.selector" -}}
app.kubernetes.io/name: {{ include "flotilla.name" (first .) | quote }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- range slice . 2 }}
flotilla/broker-group: {{ quote . }}
{{- end }}
{{- end }}

{{/* Maps each broker group's name to its values, with the defaults from `broker` applied. */}}
{{- define "flotilla.groups" -}}
{{- $groups := dict }}
{{- range $name, $overrides := .Values.brokerGroups }}
  {{- $_ := set $groups $name (mergeOverwrite (deepCopy $.Values.broker) $overrides) }}
{{- end }}
{{- toYaml $groups }}
{{- end }}

{{/* Maps each broker group's name to its external address for classic clients, if it has one. */}}
{{- define "flotilla.classicAddresses" -}}
{{- $addresses := dict }}
{{- range $name, $group := include "flotilla.groups" . | fromYaml }}
  {{- with $group.classic.address }}{{ $_ := set $addresses $name (replace "{group}" $name .) }}{{ end }}
{{- end }}
{{- toYaml $addresses }}
{{- end }}

{{/* The name of the Secret with a certificate, or nothing if that kind of TLS is off. Takes (list ROOT "tls"|"peerTls"). */}}
{{- define "flotilla.tlsSecret" -}}
{{- $tls := get (first .).Values.security (last .) }}
{{- if $tls.certManager.enabled }}{{ include "flotilla.fullname" (first .) }}-{{ kebabcase (last .) }}{{ else }}{{ $tls.secretName }}{{ end }}
{{- end }}

{{/* Maps each enabled optional protocol to its port on the brokers. */}}
{{- define "flotilla.protocolPorts" -}}
{{- range $protocol, $port := dict "mqtt" 1883 "amqp" 5672 "stomp" 61613 }}
{{- if (index $.Values $protocol).enabled }}
{{ $protocol }}: {{ $port }}
{{- end }}
{{- end }}
{{- end }}
