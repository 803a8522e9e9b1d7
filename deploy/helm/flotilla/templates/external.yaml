{{/* A Service for clients outside Kubernetes. Takes a dict with root, name, selector, port, nodePort, annotations and optionally protocols and hasVipPort. */}}
{{- define "flotilla.externalService" }}
{{- $external := .root.Values.external }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  labels: {{- include "flotilla.labels" .root | nindent 4 }}
  annotations: {{- merge (dict) .annotations $external.annotations | toYaml | nindent 4 }}
spec:
  type: {{ $external.type }}
  externalTrafficPolicy: {{ $external.externalTrafficPolicy }}
  {{- include "flotilla.fields" (pick $external "loadBalancerClass" "loadBalancerSourceRanges") | indent 2 }}
  selector: {{- .selector | nindent 4 }}
  ports:
    # Some load balancers and service meshes infer the protocol from the name, and this port carries more than gRPC.
    - name: tcp-client
      port: {{ .port }}
      targetPort: 10911
      {{- with .nodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- if and .hasVipPort (eq $external.type "LoadBalancer") }}
    - { name: tcp-vip, port: {{ sub .port 2 }}, targetPort: 10909 }
    {{- end }}
    {{- range $protocol, $_ := .protocols }}
    {{- $exposed := (index $.root.Values $protocol).external }}
    {{- if $exposed.enabled }}
    - name: tcp-{{ $protocol }}
      port: {{ $exposed.port }}
      targetPort: {{ $protocol }}
      {{- with $exposed.nodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
    {{- end }}
{{- end }}

{{- with .Values.external }}
{{- if .enabled }}
{{- $selector := include "flotilla.selector" (list $ "broker") }}
{{- include "flotilla.externalService" (dict "root" $ "name" (print (include "flotilla.fullname" $) "-external") "selector" $selector "port" .port "nodePort" .nodePort "annotations" (dict) "protocols" (include "flotilla.protocolPorts" $ | fromYaml)) }}
{{- $groups := include "flotilla.groups" $ | fromYaml }}
{{- range $name, $address := include "flotilla.classicAddresses" $ | fromYaml }}
{{- $classic := (get $groups $name).classic }}
{{- $selector := include "flotilla.selector" (list $ "broker" $name) }}
{{- include "flotilla.externalService" (dict "root" $ "name" (print (include "flotilla.fullname" $) "-" $name "-classic") "selector" $selector "port" (splitList ":" $address | last) "nodePort" $classic.nodePort "annotations" $classic.annotations "hasVipPort" true) }}
{{- end }}
{{- end }}
{{- end }}
