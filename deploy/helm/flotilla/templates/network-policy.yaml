{{- if .Values.security.networkPolicy -}}
# Restricts the peer port to brokers and NameServers. Unless peerTls is set, anyone who can reach that port can replicate
# the log and forward requests.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "flotilla.fullname" $ }}-broker
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "flotilla.selector" (list . "broker") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The client port is given by number, because the pods of earlier releases have another name for it.
    - ports: [{ port: 10911 }, { port: 10909 }, { port: admin }{{ range $protocol, $port := include "flotilla.protocolPorts" $ | fromYaml }}, { port: {{ $protocol }} }{{ end }}]
    - ports: [{ port: peer }]
      from:
        {{- range list "broker" "namesrv" }}
        - podSelector:
            matchLabels: {{- include "flotilla.selector" (list $ .) | nindent 14 }}
        {{- end }}
        {{- include "flotilla.items" (.Values.site).allowFrom | indent 8 }}
{{- end }}
