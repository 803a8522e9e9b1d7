{{- $fullname := include "flotilla.fullname" $ }}
{{- $domain := print .Release.Namespace ".svc" }}

{{/* Wildcards cover all pods, so a certificate stays valid when a broker or a broker group is added. */}}
{{- $pods := list (printf "*.%s-brokers.%s" $fullname $domain) (printf "*.%s-namesrvs.%s" $fullname $domain) }}
{{- range list "brokers" "namesrvs" }}
  {{- $pods = append $pods (print "*." (include "flotilla.podDomain" (list $ .))) | uniq }}
{{- end }}
{{- $hosts := concat $pods (list "localhost" "127.0.0.1") .Values.external.hosts }}
{{- range list "" "-ready-brokers" "-dashboard" }}
  {{- $service := print $fullname . }}
  {{- $hosts = concat $hosts (list $service (print $service "." $.Release.Namespace) (print $service "." $domain) (print $service "." $domain "." $.Values.clusterDomain)) }}
{{- end }}
{{- range include "flotilla.classicAddresses" . | fromYaml }}
  {{- $hosts = append $hosts (regexReplaceAll `^\[|\]?:\d+$` . "") }}
{{- end }}

{{- range $kind, $names := dict "tls" (uniq $hosts) "peerTls" $pods }}
{{- $certManager := (get $.Values.security $kind).certManager }}
{{- if $certManager.enabled }}
{{- $name := include "flotilla.tlsSecret" (list $ $kind) }}
{{- if not $certManager.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $name }}-ca
  secretName: {{ $name }}-ca
  duration: 87600h
  # The CA keeps its key when it is renewed, so that the certificates it issued stay valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $name }}-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-ca
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  ca: { secretName: {{ $name }}-ca }
{{- end }}
{{- $ipAddresses := list }}
{{- $dnsNames := list }}
{{- range $names }}
  {{- if regexMatch `^[\d.]+$|:` . }}{{ $ipAddresses = append $ipAddresses . }}{{ else }}{{ $dnsNames = append $dnsNames . }}{{ end }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec:
  secretName: {{ $name }}
  commonName: {{ $fullname | quote }}
  dnsNames: {{- toYaml $dnsNames | nindent 4 }}
  ipAddresses: {{ toJson $ipAddresses }}
  usages: [digital signature, key encipherment, server auth{{ if eq $kind "peerTls" }}, client auth{{ end }}]
  issuerRef: {{ $certManager.issuerRef | default (dict "name" (print $name "-ca") "kind" "Issuer") | toJson }}
{{- end }}
{{- end }}
