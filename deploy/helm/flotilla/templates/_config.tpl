{{/* The address on which a server listens. Takes (list ROOT PORT). */}}
{{- define "flotilla.listen" -}}
{{ if (first .).Values.ipv6 }}[::]{{ else }}0.0.0.0{{ end }}:{{ last . }}
{{- end }}

{{/* The configuration keys that brokers and NameServers share. */}}
{{- define "flotilla.sharedConfig" -}}
cluster: {{ include "flotilla.cluster" . | quote }}
{{- if ne (.Values.classicRoutes | default "service") "pods" }}
classic:
  address: {{ include "flotilla.fullname" . }}-{group}-client.{{ .Release.Namespace }}.svc:10911
{{- end }}
{{- if .Values.security.auth.secretName }}
auth:
  enabled: true
  adminFile: /etc/flotilla-auth/admin.key
  secretsKeyFile: /etc/flotilla-auth/secrets.key
  {{- include "flotilla.identityConfig" . | indent 2 }}
{{- end }}
{{- if include "flotilla.tlsSecret" (list . "tls") }}
tls:
  certFile: /etc/flotilla-tls/tls.crt
  keyFile: /etc/flotilla-tls/tls.key
  caFile: /etc/flotilla-tls/ca.crt
  required: {{ .Values.security.tls.required }}
{{- end }}
{{- if include "flotilla.tlsSecret" (list . "peerTls") }}
peerTls:
  certFile: /etc/flotilla-peer-tls/tls.crt
  keyFile: /etc/flotilla-peer-tls/tls.key
  caFile: /etc/flotilla-peer-tls/ca.crt
{{- end }}
{{- end }}

{{- define "flotilla.namesrvConfig" -}}
{{- $config := include "flotilla.sharedConfig" . | fromYaml }}
{{- $_ := set $config "listen" (include "flotilla.listen" (list . 9876)) }}
{{- $_ = set $config "adminListen" (include "flotilla.listen" (list . 9877)) }}
{{- if .Values.ingress.enabled }}
  {{- $_ = set $config "dashboardUrl" (print "https://" .Values.ingress.host) }}
{{- end }}
{{- mergeOverwrite $config (deepCopy .Values.config) .Values.namesrv.config | toYaml }}
{{- end }}

{{/* The keys of a broker group whose change requires a restart. Takes (list ROOT GROUP_NAME GROUP_VALUES). */}}
{{- define "flotilla.brokerConfig" -}}
{{- $root := first . }}
{{- $config := include "flotilla.sharedConfig" $root | fromYaml }}
{{- $_ := set $config "group" (index . 1) }}
{{- $_ = set $config "dataDir" "/var/lib/flotilla" }}
{{- $_ = set $config "listen" (include "flotilla.listen" (list $root 10911)) }}
{{- $_ = set $config "peerListen" (include "flotilla.listen" (list $root 10912)) }}
{{- $_ = set $config "adminListen" (include "flotilla.listen" (list $root 10913)) }}
{{- range $protocol, $port := include "flotilla.protocolPorts" $root | fromYaml }}
  {{- $_ = set $config $protocol (dict "listen" (include "flotilla.listen" (list $root $port))) }}
{{- end }}
{{- with include "flotilla.archiveConfig" $root | fromYaml }}{{ $_ = set $config "archive" . }}{{ end }}
{{- with ($root.Values.site).name }}{{ $_ = set $config "site" . }}{{ end }}
{{- $classic := list }}
{{- range $name, $address := include "flotilla.classicAddresses" $root | fromYaml }}
  {{- $classic = append $classic (print $name "=" $address) }}
{{- end }}
{{- $config = merge $config (dict "classic" (dict "vipPort" true)) }}
{{- with $classic }}{{ $_ = set $config.classic "address" (join " " .) }}{{ end }}
{{- mergeOverwrite $config (deepCopy $root.Values.config) (last .).config | toYaml }}
{{- end }}

{{/*
The keys whose change needs no restart: a broker reloads namesrv, and uses the others only if its volume is empty.
Takes (list ROOT GROUP_NAME GROUP_VALUES).
*/}}
{{- define "flotilla.topologyConfig" -}}
{{- $fullname := include "flotilla.fullname" (first .) }}
{{- $namespace := (first .).Release.Namespace }}
{{- $domain := include "flotilla.podDomain" (list (first .) "brokers") }}
namesrv:
{{- range until (int (first .).Values.namesrv.replicas) }}
  - {{ $fullname }}-namesrv-{{ . }}.{{ $fullname }}-namesrvs.{{ $namespace }}.svc:9876
{{- end }}
{{- range ((first .).Values.site).remoteNamesrv }}
  - {{ quote . }}
{{- end }}
{{- if or (last .).join ((first .).Values.site).standby }}
raft: { join: true }
{{- end }}
members:
{{- range until (int (last .).size) }}
  {{- $pod := printf "%s-%s-%d" $fullname (index $ 1) . }}
  - name: {{ $pod }}
    peerAddress: {{ $pod }}.{{ $domain }}:10912
    clientAddress: {{ $pod }}.{{ $domain }}:10911
{{- end }}
{{- end }}
