{{- $auth := .Values.security.auth }}
{{- $accounts := $auth.serviceAccounts | default dict }}
{{- $certificates := $auth.certificates | default dict }}
{{- $hasIssuers := or $auth.oidc $accounts.enabled }}
{{- $hasTls := include "flotilla.tlsSecret" (list . "tls") }}
{{- $archive := .Values.archive | default dict }}

{{- range $value, $isSet := dict "oidc" $auth.oidc "serviceAccounts" $accounts.enabled "certificates" $certificates.caSecretName }}
  {{- if and $isSet (not $auth.secretName) }}
    {{- fail (printf "security.auth.%s requires security.auth.secretName" $value) }}
  {{- end }}
{{- end }}
{{- if and $hasIssuers (not $hasTls) (not (dig "auth" "allowPlaintextTokens" false .Values.config)) }}
  {{- fail "tokens require security.tls; if a service mesh encrypts all connections, set config.auth.allowPlaintextTokens instead" }}
{{- end }}
{{- if ne (not $accounts.enabled) (not $accounts.users) }}
  {{- fail "set security.auth.serviceAccounts.enabled and security.auth.serviceAccounts.users together" }}
{{- end }}
{{- if ne (not $certificates.caSecretName) (not $certificates.users) }}
  {{- fail "set security.auth.certificates.caSecretName and security.auth.certificates.users together" }}
{{- end }}
{{- with $certificates.caSecretName }}
  {{- if not $hasTls }}
    {{- fail "security.auth.certificates requires security.tls" }}
  {{- end }}
  {{- if eq . (include "flotilla.tlsSecret" (list $ "peerTls")) }}
    {{- fail "every certificate from the CA of security.peerTls grants cluster membership; use another CA for security.auth.certificates" }}
  {{- end }}
{{- end }}
{{- range $auth.oidc }}
  {{- if and .clientSecretName (not .clientId) }}
    {{- fail "clientSecretName in security.auth.oidc requires clientId" }}
  {{- end }}
  {{- if not (regexMatch `^[a-z0-9.-]*$` (.clientSecretName | default "")) }}
    {{- fail "clientSecretName in security.auth.oidc must be the name of a Secret, not its contents" }}
  {{- end }}
{{- end }}

{{- /* An egress policy denies whatever no policy lists, so the rules for the issuers and for the archive depend on each other. */}}
{{- if and $auth.egress (not $hasIssuers) }}
  {{- fail "security.auth.egress has no effect without security.auth.oidc or security.auth.serviceAccounts" }}
{{- end }}
{{- if and $hasIssuers $archive.egress (not $auth.egress) }}
  {{- fail "archive.egress would keep the brokers from loading the token issuers' keys; list the issuers in security.auth.egress" }}
{{- end }}
{{- if and $auth.egress $archive.url (not $archive.egress) }}
  {{- fail "security.auth.egress would keep the brokers from reaching the archive; list the bucket in archive.egress" }}
{{- end }}

{{- with $auth.egress }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "flotilla.fullname" $ }}-issuers
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec: {{- include "flotilla.egressPolicy" (list $ "broker, namesrv" .) | nindent 2 }}
{{- end }}
