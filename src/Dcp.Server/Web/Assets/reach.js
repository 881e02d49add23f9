// Availability of databases and frontends: used by the whole page.

export const isTried = (target) => target.status !== 'no check' || target.total > 0 || target.connections > 0;

/** Each owner of hosts, as { kind, name, isUp, isTried }. */
export function reachOf(state) {
  const owners = new Map();
  for (const target of state.targets) {
    const key = `${target.kind}\n${target.owner}`;
    if (!owners.has(key)) owners.set(key, { kind: target.kind, name: target.owner, isUp: false, isTried: false });
    const owner = owners.get(key);
    owner.isUp ||= target.up;
    owner.isTried ||= isTried(target);
  }
  return [...owners.values()];
}
