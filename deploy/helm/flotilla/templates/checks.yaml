{{- /* Rejects combinations of values that values.schema.json cannot express. This template renders nothing. */}}
{{- $fullname := include "flotilla.fullname" . }}
{{- $security := .Values.security }}
{{- $groups := include "flotilla.groups" . | fromYaml }}
{{- $classic := include "flotilla.classicAddresses" . | fromYaml }}

{{- if not (regexMatch "^[a-z][a-z0-9-]*$" $fullname) }}
  {{- fail "the release name becomes a Service name, so it must start with a letter and contain no dots; choose another name, or set fullnameOverride" }}
{{- end }}
{{- range append (keys $groups) "namesrv" }}
  {{- if gt (len (print $fullname "-" .)) 52 }}
    {{- fail (printf "the StatefulSet name %s-%s is longer than 52 characters; shorten the release name, fullnameOverride or the group name" $fullname .) }}
  {{- end }}
{{- end }}

{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
  {{- fail "serviceAccount.annotations has no effect unless serviceAccount.create is true" }}
{{- end }}
{{- range $kind := list "tls" "peerTls" }}
  {{- $tls := get $security $kind }}
  {{- if and $tls.secretName $tls.certManager.enabled }}
    {{- fail (printf "set either security.%s.secretName or security.%s.certManager.enabled, not both" $kind $kind) }}
  {{- end }}
  {{- if and $tls.certManager.issuerRef (not $tls.certManager.enabled) }}
    {{- fail (printf "security.%s.certManager.issuerRef has no effect unless security.%s.certManager.enabled is true" $kind $kind) }}
  {{- end }}
{{- end }}
{{- if and .Values.external.enabled (not $security.auth.secretName) (not .Values.external.allowUnauthenticated) }}
  {{- fail "external.enabled would give anyone who reaches the address full access; set security.auth.secretName, or confirm with external.allowUnauthenticated" }}
{{- end }}
{{- range list "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- if and (get $.Values.external .) (ne $.Values.external.type "LoadBalancer") }}
    {{- fail (printf "external.%s requires external.type LoadBalancer" .) }}
  {{- end }}
{{- end }}
{{- if and .Values.ingress.enabled (not (and $security.auth.secretName (include "flotilla.tlsSecret" (list . "tls")))) }}
  {{- fail "ingress.enabled requires security.auth.secretName and security.tls, because the dashboard accepts remote logins only over TLS" }}
{{- end }}
{{- $externalPorts := dict (toString .Values.external.port) "external.port" }}
{{- range $protocol := list "mqtt" "amqp" "stomp" }}
  {{- $values := index $.Values $protocol }}
  {{- if $values.external.enabled }}
    {{- if not (and $values.enabled $.Values.external.enabled) }}
      {{- fail (printf "%s.external.enabled requires %s.enabled and external.enabled" $protocol $protocol) }}
    {{- end }}
    {{- with get $externalPorts (toString $values.external.port) }}
      {{- fail (printf "%s.external.port must differ from %s" $protocol .) }}
    {{- end }}
    {{- $_ := set $externalPorts (toString $values.external.port) (print $protocol ".external.port") }}
  {{- end }}
{{- end }}
{{- if and $classic (not .Values.external.enabled) }}
  {{- fail "classic.address requires external.enabled" }}
{{- end }}
{{- if and $classic (ne (len (values $classic | uniq)) (len $groups)) }}
  {{- fail "every broker group needs its own classic.address; use {group} in broker.classic.address, or set an address for each group" }}
{{- end }}

{{- range $name, $group := $groups }}
  {{- $size := int $group.size }}
  {{- if gt (int $group.disruptionBudget.maxUnavailable) (max 1 (div $size 2)) }}
    {{- fail (printf "disruptionBudget.maxUnavailable would let evictions remove the majority of broker group %s; set it to 1" $name) }}
  {{- end }}
  {{- if and $.Values.restore.enabled (not $group.join) }}
    {{- fail (printf "restore.enabled requires brokerGroups.%s.join=true; otherwise the brokers with empty volumes would bootstrap a second, empty group" $name) }}
  {{- end }}

  {{- /* These checks compare the values with the running release. `helm template` has no cluster, so it skips them. */}}
  {{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace (print $fullname "-" $name) }}
    {{- $running := int .spec.replicas }}
    {{- $cluster := dig "annotations" "flotilla/cluster" (include "flotilla.cluster" $) .metadata }}
    {{- if ne $cluster (include "flotilla.cluster" $) }}
      {{- fail (printf "the volumes belong to the cluster %s, which cannot be renamed; set cluster=%s" $cluster $cluster) }}
    {{- end }}
    {{- if and $.Values.restore.enabled $running }}
      {{- fail (printf "restore.enabled would stop the running broker group %s; restore into a new release instead" $name) }}
    {{- end }}
    {{- /* The annotation has the values as written, whereas the API server rewrites a size such as 1024Gi. */}}
    {{- $storage := dig "annotations" "flotilla/storage" (toJson $group.storage) .metadata }}
    {{- if ne $storage (toJson $group.storage) }}
      {{- fail (printf "Kubernetes cannot change the storage of the StatefulSet %s, which is %s; see docs/operations/kubernetes.md#enlarge-the-volumes" .metadata.name $storage) }}
    {{- end }}
    {{- if and (ne $size $running) (not $group.join) (not (dig "status" "readyReplicas" 0 .)) }}
      {{- fail (printf "changing broker group %s from %d to %d brokers while none is ready requires brokerGroups.%s.join=true; otherwise new brokers could bootstrap a second, empty group" $name $running $size $name) }}
    {{- end }}
    {{- if le (mul 2 $size) (int (dig "status" "readyReplicas" 0 .)) }}
      {{- fail (printf "broker group %s would lose its majority; first remove the other brokers with `flotilla cluster remove`, and wait until their pods are not ready" $name) }}
    {{- end }}

    {{- /* A rolling update restarts the last pod first, even if other pods are down (kubernetes/kubernetes#96218). */}}
    {{- $checksum := include "flotilla.brokerPod" (list $ $name $group) | sha256sum }}
    {{- if and (ne $checksum (dig "annotations" "flotilla/pod-checksum" "" .metadata)) (eq .spec.updateStrategy.type "RollingUpdate") }}
      {{- $down := list }}
      {{- $podName := "" }}
      {{- range until $size }}
        {{- $podName = printf "%s-%s-%d" $fullname $name . }}
        {{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
        {{- $isReady := false }}
        {{- range dig "status" "conditions" list $pod }}
          {{- if eq .type "Ready" }}{{ $isReady = eq .status "True" }}{{ end }}
        {{- end }}
        {{- if or (not $isReady) $pod.metadata.deletionTimestamp }}{{ $down = append $down $podName }}{{ end }}
      {{- end }}
      {{- /* A group that has already lost its majority may need the update to recover. */}}
      {{- if and $down (eq (len $down) (div $size 2)) (not (has $podName $down)) }}
        {{- fail (printf "the upgrade would restart %s, and broker group %s would lose its majority; wait for %s to become ready, or follow the repair steps in docs/reference/kubernetes.md#rolling-updates" $podName $name (join " and " $down)) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- with and (not $.Values.restore.enabled) (lookup "batch/v1" "Job" $.Release.Namespace (printf "%s-%s-restore" $fullname $name)) }}
    {{- if not (dig "status" "succeeded" 0 .) }}
      {{- fail (printf "the Job %s has not completed, so the brokers would start from an incomplete volume; wait for it, or read its log if it failed" .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := dig "selector" "matchLabels" (dict) .spec }}
  {{- $name := get $labels "flotilla/broker-group" }}
  {{- $isOwn := and $name (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) }}
  {{- if and $isOwn (or (ne .metadata.name (print $fullname "-" $name)) (ne (get $labels "app.kubernetes.io/name") (include "flotilla.name" $))) }}
    {{- fail (printf "nameOverride and fullnameOverride cannot change, because they identify the brokers and volumes of the StatefulSet %s; restore the previous values" .metadata.name) }}
  {{- end }}
  {{- if and $isOwn (not (hasKey $groups $name)) }}
    {{- fail (printf "the values omit the broker group %s, so the upgrade would stop it; add it to brokerGroups, or confirm by deleting the StatefulSet %s first" $name .metadata.name) }}
  {{- end }}
{{- end }}
