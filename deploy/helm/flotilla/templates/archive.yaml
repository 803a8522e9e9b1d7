{{- with .Values.archive }}
{{- /* These messages do not quote a value, because it may contain a credential. */}}
{{- if and .url .claimName }}
  {{- fail "set either archive.url or archive.claimName, not both" }}
{{- end }}
{{- if and .url (not (regexMatch `^s3://\w[\w.-]*(/[\w.=-]+)*/*$` .url)) }}
  {{- fail "archive.url must be s3://BUCKET/PREFIX; a shared volume belongs in archive.claimName, and credentials in the Secret archive.secretName" }}
{{- end }}
{{- if and .endpoint (not (regexMatch `^https?://([\w.-]+|\[[\d:.a-fA-F]+\])(:\d+)?/?$` .endpoint)) }}
  {{- fail "archive.endpoint must be https://HOST[:PORT] or http://HOST[:PORT]; the bucket belongs in archive.url, and credentials in the Secret archive.secretName" }}
{{- end }}
{{- range $value := list "secretName" "caSecretName" }}
  {{- if not (regexMatch `^[a-z0-9.-]*$` (get $.Values.archive $value | default "")) }}
    {{- fail (printf "archive.%s must be the name of a Secret, not its contents" $value) }}
  {{- end }}
{{- end }}
{{- if not (or .url .claimName) }}
  {{- range $value := list "endpoint" "region" "secretName" "caSecretName" "readOnly" "egress" }}
    {{- if get $.Values.archive $value }}
      {{- fail (printf "archive.%s has no effect unless archive.url is set" $value) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with and .claimName (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace .claimName) }}
  {{- if not (or (has "ReadWriteMany" .spec.accessModes) $.Values.archive.readOnly) }}
    {{- fail (printf "all brokers write to the PersistentVolumeClaim %s, so it needs the access mode ReadWriteMany" .metadata.name) }}
  {{- end }}
{{- end }}

{{- if .egress }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "flotilla.fullname" $ }}-archive
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
spec: {{- include "flotilla.egressPolicy" (list $ "broker, restore" .egress) | nindent 2 }}
{{- end }}
{{- end }}
