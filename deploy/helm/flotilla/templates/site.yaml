{{- with .Values.site }}
{{- $fullname := include "flotilla.fullname" $ }}
{{- $security := $.Values.security }}
{{- $groups := include "flotilla.groups" $ | fromYaml }}
{{- $balancers := .loadBalancers | default dict }}

{{- if and (or .standby .remoteNamesrv .allowFrom $balancers.enabled) (not .name) }}
  {{- fail "a release with a second site requires site.name, which must differ from the other site's name" }}
{{- end }}
{{- if .remoteNamesrv }}
  {{- if ne ($.Values.classicRoutes | default "service") "pods" }}
    {{- fail "site.remoteNamesrv requires classicRoutes=pods, because a Service cannot route classic clients to the other site's brokers" }}
  {{- end }}
  {{- if and $security.networkPolicy (not .allowFrom) }}
    {{- fail "site.remoteNamesrv requires site.allowFrom, because the network policy would block replication between the sites" }}
  {{- end }}
{{- end }}
{{- range .remoteNamesrv }}
  {{- if regexMatch (printf `^%s-namesrv-\d+\.` $fullname) . }}
    {{- fail (printf "%s in site.remoteNamesrv belongs to a release with this release's name; list only the other site's NameServers, and give the releases different names, because broker names must be unique" .) }}
  {{- end }}
{{- end }}

{{- if .standby }}
  {{- if not $.Values.cluster }}
    {{- fail "site.standby requires cluster, the name of the cluster at the other site" }}
  {{- end }}
  {{- if not .remoteNamesrv }}
    {{- fail "site.standby requires site.remoteNamesrv, because brokers must register with the NameServers of both sites" }}
  {{- end }}
  {{- if $.Values.restore.enabled }}
    {{- fail "a standby copies its data from the other site, so site.standby cannot be combined with restore.enabled" }}
  {{- end }}
  {{- /* The original release, after which the cluster is named, keeps its private CA after a switch. */}}
  {{- range $kind := list "tls" "peerTls" }}
    {{- $certManager := (get $security $kind).certManager }}
    {{- if and $.Release.IsInstall $certManager.enabled (not $certManager.issuerRef) (ne $.Release.Name $.Values.cluster) }}
      {{- fail (printf "the other site would not trust a new private CA; set security.%s.certManager.issuerRef to an issuer with that site's CA" $kind) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if $balancers.enabled }}
{{- if not .domain }}
  {{- fail "site.loadBalancers.enabled requires site.domain, under which you publish the load balancers' addresses" }}
{{- end }}
{{- if not (include "flotilla.tlsSecret" (list $ "peerTls")) }}
  {{- fail "site.loadBalancers.enabled would let anyone who reaches a load balancer replicate the log; enable security.peerTls" }}
{{- end }}
{{- if not (or $security.auth.secretName $.Values.external.allowUnauthenticated) }}
  {{- fail "site.loadBalancers.enabled would give anyone who reaches a load balancer full access; set security.auth.secretName, or confirm with external.allowUnauthenticated" }}
{{- end }}
{{- $sizes := dict "namesrv" $.Values.namesrv.replicas }}
{{- range $name, $group := $groups }}{{ $_ := set $sizes $name $group.size }}{{ end }}
{{- range $set, $size := $sizes }}
{{- $isBroker := ne $set "namesrv" }}
{{- range until (int $size) }}
{{- $pod := printf "%s-%s-%d" $fullname $set . }}
{{- $host := print $pod "." (include "flotilla.podDomain" (list $ (ternary "brokers" "namesrvs" $isBroker))) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}
  labels: {{- include "flotilla.labels" $ | nindent 4 }}
  annotations: {{ $balancers.annotations | default dict | toJson | replace "{host}" $host }}
spec:
  type: LoadBalancer
  # The network policy needs the other site's source addresses.
  externalTrafficPolicy: Local
  # A broker must be reachable before it is added, and during a failover.
  publishNotReadyAddresses: true
  {{- include "flotilla.fields" (pick $balancers "loadBalancerClass" "loadBalancerSourceRanges") | indent 2 }}
  selector: { statefulset.kubernetes.io/pod-name: {{ $pod }} }
  ports:
    {{- if $isBroker }}
    - { name: tcp-client, port: 10911 }
    - { name: tcp-vip, port: 10909 }
    - { name: tcp-peer, port: 10912 }
    {{- else }}
    - { name: tcp-client, port: 9876 }
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
