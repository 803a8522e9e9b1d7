// Checks a Kubernetes list on standard input against schemas generated from the API types of cert-manager and the Prometheus
// Operator. The schemas check types and required fields, but allow unknown fields. chart.sh installs the packages.
import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { Certificate, Issuer } from '@kubernetes-models/cert-manager/cert-manager.io/v1';
import {
  PrometheusRule,
  ServiceMonitor,
} from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1';

const models = { Certificate, Issuer, PrometheusRule, ServiceMonitor };
const { items } = await json(process.stdin);
assert.deepEqual(new Set(items.map(({ kind }) => kind)), new Set(Object.keys(models)));
for (const { kind, spec } of items) new models[kind]({ spec }).validate();
assert.throws(() => new Certificate({ spec: { secretName: 'has-no-issuer' } }).validate(), /issuerRef/);
