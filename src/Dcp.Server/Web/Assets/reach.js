// Availability of databases and frontends: used by the whole page.

export const isTried = (target) => target.status !== 'no check' || target.total > 0 || target.connections > 0;

/**
 * Each owner of hosts, as { kind, name, why, isTried }: the reason why it is unavailable, or null. For hosts without
 * checks, only the list of problems shows this, and only after a client has tried them.
 */
export function reachOf(state, problems) {
  const owners = new Map();
  for (const target of state.targets) {
    const key = `${target.kind}\n${target.owner}`;
    if (!owners.has(key)) owners.set(key, { kind: target.kind, name: target.owner, isUp: false, isTried: false, why: null, errors: new Set() });
    const owner = owners.get(key);
    owner.isUp ||= target.up;
    owner.isTried ||= isTried(target);
    const last = target.history[target.history.length - 1];
    if (!target.up) owner.errors.add(last && !last.ok ? last.text.replace(/^L\dCON /, '') : target.status);
  }
  for (const problem of problems) {
    const owner = problem.kind === 'database' && owners.get(`database\n${problem.subject}`);
    if (owner) owner.why = problem.text.replace(/^.* is not reachable: /, '');
  }
  return [...owners.values()].map(({ kind, name, isUp, isTried, why, errors }) => ({ kind, name, isTried, why: why ?? (isUp ? null : [...errors].join(', ')) }));
}
