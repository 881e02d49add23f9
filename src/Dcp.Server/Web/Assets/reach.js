// Availability of databases and frontends: used by the whole page.

const keyOf = (target) => `${target.kind}\n${target.owner}\n${target.name}\n${target.address}`;

/** Sets isKnown of each target. Without a check, only a connection shows that a host is up: an open one, or a recent one. */
export function markKnown(state, before) {
  const totals = new Map(before.targets.map((target) => [keyOf(target), target.total]));
  for (const target of state.targets) {
    const isUsed = target.connections > 0 || target.rate > 0 || target.total > (totals.get(keyOf(target)) ?? 0);
    target.isKnown = Boolean(target.check) || !target.up || isUsed;
  }
}

/** Each owner of hosts, as { kind, name, isUp, isReached }. One that is up but not reached is unknown. */
export function reachOf(state) {
  const owners = new Map();
  for (const target of state.targets) {
    const key = `${target.kind}\n${target.owner}`;
    if (!owners.has(key)) owners.set(key, { kind: target.kind, name: target.owner, isUp: false, isReached: false });
    const owner = owners.get(key);
    owner.isUp ||= target.up;
    owner.isReached ||= target.up && target.isKnown;
  }
  return [...owners.values()];
}
