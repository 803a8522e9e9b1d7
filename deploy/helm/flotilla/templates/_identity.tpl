{{/* Returns a non-empty string if the release accepts the service account tokens of this Kubernetes cluster. */}}
{{- define "flotilla.acceptsServiceAccounts" -}}
{{- if (.Values.security.auth.serviceAccounts).enabled }}true{{ end }}
{{- end }}

{{/* The keys under auth for tokens and client certificates, each on a new line. */}}
{{- define "flotilla.identityConfig" -}}
{{- $auth := .Values.security.auth }}
{{- $issuers := list }}
{{- range $index, $values := $auth.oidc }}
  {{- $issuer := omit $values "caSecretName" "clientSecretName" }}
  {{- if $values.caSecretName }}{{ $_ := set $issuer "caFile" (printf "/etc/flotilla-oidc-%d-ca/ca.crt" $index) }}{{ end }}
  {{- if $values.clientSecretName }}{{ $_ := set $issuer "clientSecretFile" (printf "/etc/flotilla-oidc-%d-client/client.key" $index) }}{{ end }}
  {{- $issuers = append $issuers $issuer }}
{{- end }}
{{- if include "flotilla.acceptsServiceAccounts" . }}
  {{- $issuers = append $issuers (include "flotilla.kubernetesIssuer" . | fromYaml) }}
{{- end }}
{{- $certificates := dict }}
{{- if ($auth.certificates).caSecretName }}
  {{- $certificates = merge (dict "caFile" "/etc/flotilla-client-ca/ca.crt") (omit $auth.certificates "caSecretName") }}
{{- end }}
{{- include "flotilla.fields" (dict "oidc" $issuers "certificates" $certificates) }}
{{- end }}

{{/* The keys come from the API server's Service, because pods often cannot reach or verify the addresses that discovery names. */}}
{{- define "flotilla.kubernetesIssuer" -}}
{{- $values := .Values.security.auth.serviceAccounts -}}
issuer: {{ $values.issuer | default (print "https://kubernetes.default.svc." .Values.clusterDomain) | quote }}
audience: {{ $values.audience | default "flotilla" | quote }}
jwksUri: https://kubernetes.default.svc/openid/v1/jwks
caFile: /etc/flotilla-kubernetes/ca.crt
tokenFile: /etc/flotilla-kubernetes/token
users:
{{- range $values.users }}
  - { claim: sub, value: {{ printf "system:serviceaccount:%s:%s" .namespace .name | quote }}, user: {{ quote .user }} }
{{- end }}
{{- end }}

{{/* A server's Secrets for tokens and client certificates, in the format of flotilla.secrets. */}}
{{- define "flotilla.identitySecrets" -}}
{{- range $index, $issuer := .Values.security.auth.oidc }}
{{- with $issuer.caSecretName }}
oidc-{{ $index }}-ca: { name: {{ quote . }}, files: [ca.crt] }
{{- end }}
{{- with $issuer.clientSecretName }}
oidc-{{ $index }}-client: { name: {{ quote . }}, files: [client.key] }
{{- end }}
{{- end }}
{{- with (.Values.security.auth.certificates).caSecretName }}
client-ca: { name: {{ quote . }}, files: [ca.crt] }
{{- end }}
{{- end }}
