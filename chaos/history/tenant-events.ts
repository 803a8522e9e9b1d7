/**
 * The event types of tenants and of the profile `everything`:
 * - tenant-send: a bystander's send has ended after `r.ms`. The event has an `err` unless the broker acknowledged it.
 * - tenant-receive: a bystander has received a value.
 * - tenant-probe: the harness has waited for every bystander to send and receive, and lists the failures in `r.problems`.
 * - quota-usage: the prefix quota `g` has granted `r.used` units of `kind`, and must not grant more than `r.limit`.
 * - quota-refusal: the prefix quota `g` has refused a request.
 * - quota-recovery: a team has consumed its backlog and sent again. The event has an `err` if the quota `g` kept refusing.
 * - service-call: a call of the service `g` has ended after `r.ms`, `during` or `after` (`kind`) the fault `v`. The calls of one
 *   series share `p`. `r.limit` is the timeout of a call during the fault, or the time in which the service must resume.
 * - health: `cluster health` has failed with `err`, or has passed despite `r.problems`.
 * - features: the features in `v` have run.
 */
export const tenantFunctions = [
  'tenant-send',
  'tenant-receive',
  'tenant-probe',
  'quota-usage',
  'quota-refusal',
  'quota-recovery',
  'service-call',
  'health',
  'features',
] as const;
