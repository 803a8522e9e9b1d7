# Pauses a rolling update that would stop the majority of a broker group (docs/reference/kubernetes.md#rolling-updates).
# Apply it once per Kubernetes cluster. It covers the chart and the plain manifests in all namespaces.
#
# It is not part of a release, because it requires cluster-wide permissions, and because an API server may evaluate a deleted and
# recreated policy against stale StatefulSets until it restarts (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: flotilla-rollout
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], resources: [pods], operations: [DELETE] }]
    objectSelector:
      matchExpressions: [{ key: apps.kubernetes.io/pod-index, operator: Exists }]
  # An error in this policy must not block the pods of other applications.
  failurePolicy: Ignore
  matchConditions:
    - name: statefulset-controller
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
    - name: ready-broker
      expression: >-
        oldObject.spec.containers.exists(c, c.name == 'broker' && has(c.env) && c.env.exists(e, e.name == 'FLOTILLA_NAME')) &&
        oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    - name: own-statefulset
      expression: oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid)
    - name: not-scaling-down
      expression: int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) < params.spec.replicas
  validations:
    # A group that has already lost its majority may need the update to recover.
    - expression: params.spec.replicas < 3 || params.status.?readyReplicas.orValue(0) != params.spec.replicas / 2 + 1
      message: the broker group would lose its majority; repair the pods that are not ready, or delete them to update them first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: flotilla-rollout
spec:
  policyName: flotilla-rollout
  # Selects the StatefulSets in the pod's namespace.
  paramRef: { selector: {}, parameterNotFoundAction: Allow }
  validationActions: [Deny]
