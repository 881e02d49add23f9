// All present problems, the worst first, each with a link to its row: the first information that an operator on call needs.

import { element, number, setText } from './tables.js';
import { span, wait } from './units.js';

const mostShown = 8;
const longWaitMs = 1000;
const nearlyFull = 0.9;

/** Kinds of diagnoses whose text includes the pool's queue. */
const tellsOfQueue = new Set(['pool', 'busy', 'transaction', 'lock', 'pinned']);

const bad = (text, at) => ({ grave: true, text, at });
const warn = (text, at) => ({ grave: false, text, at });
const some = (count, one, many) => `${number(count)} ${count === 1 ? one : many}`;

/** Growth of an item's figure since the oldest stored state. */
function grown(item, before, key) {
  return before ? Math.max(0, item[key] - before[key]) : 0;
}

function ofProcess(state) {
  const found = [];
  if (state.state === 'paused') found.push(warn('All databases are paused: clients wait until you resume them'));
  else if (state.state !== 'active') found.push(warn(`dcp is ${state.state}`));
  if (state.clients >= nearlyFull * state.maxClients) found.push(bad(`${number(state.clients)} of ${number(state.maxClients)} clients (max_client_conn): new clients are rejected at the limit`));
  return found;
}

function ofPools(state) {
  const found = [];
  for (const pool of state.pools) {
    const name = `Pool ${pool.database}/${pool.user}`;
    const at = ['pools', pool.rowKey];
    const isExplained = state.diagnoses.some((one) => one.subject === `${pool.database}/${pool.user}` && tellsOfQueue.has(one.kind));
    if (pool.maxWaitMs > longWaitMs && !isExplained) found.push(bad(`${name}: ${some(pool.waiting, 'client is', 'clients are')} waiting for a server connection, the oldest for ${wait(pool.maxWaitMs)}`, at));
    if (pool.state !== 'active' && state.state !== 'paused') found.push(warn(`${name} is ${pool.state}`, at));
  }
  return found;
}

function ofTargets(state, before) {
  const found = [];
  const owners = new Map();
  for (const target of state.targets) {
    const at = ['targets', target.rowKey];
    const name = `${target.owner}/${target.name}`;
    const owner = `${target.kind}\n${target.owner}`;
    if (!owners.has(owner)) owners.set(owner, { kind: target.kind, name: target.owner, up: 0, open: 0, at });
    if (target.up) owners.get(owner).up++;
    if (target.up && target.admin === 'ready') owners.get(owner).open++;
    const last = target.history[target.history.length - 1];
    const why = last && !last.ok ? `: ${last.text}` : '';
    const failed = grown(target, before?.targets.find((other) => other.rowKey === target.rowKey), 'errors');
    if (target.admin === 'maint') found.push(warn(`Target ${name} is in maintenance`, at));
    else if (!target.up) found.push(bad(`Target ${name} has been ${target.status} for ${span(target.sinceSeconds)}${why}`, at));
    else if (target.admin !== 'ready') found.push(warn(`Target ${name} is draining and receives no new connections`, at));
    else if (failed > 0) found.push(bad(`Target ${name}: ${some(failed, 'connection', 'connections')} failed in the last 30 s${target.lastError ? `: ${target.lastError}` : ''}`, at));
    else if (why) found.push(warn(`Target ${name} is failing health checks${why}`, at));
  }
  const lost = [];
  for (const owner of owners.values()) {
    const why = state.reach.find((other) => other.kind === owner.kind && other.name === owner.name)?.why;
    if (owner.open > 0 && !why) continue;
    const what = why || owner.up === 0 ? `no host is up${why ? ` (${why})` : ''}` : 'no host accepts new connections';
    lost.push(bad(`${owner.kind === 'frontend' ? 'Frontend' : 'Database'} ${owner.name}: ${what}, ${consequence(state, owner)}`, owner.at));
  }
  return [...lost, ...found];
}

function consequence(state, owner) {
  if (owner.kind === 'frontend') return 'new clients are rejected';
  const waiting = state.pools.filter((pool) => pool.database === owner.name).reduce((sum, pool) => sum + pool.waiting, 0);
  return waiting === 0 ? 'no client is waiting' : some(waiting, 'client is waiting', 'clients are waiting');
}

function ofFrontends(state, before) {
  const found = [];
  for (const frontend of state.frontends) {
    const at = ['frontends', frontend.rowKey];
    if (frontend.waiting > 0) found.push(bad(`Frontend ${frontend.name}: ${some(frontend.waiting, 'client is', 'clients are')} waiting in the queue`, at));
    if (frontend.max > 0 && frontend.sessions >= nearlyFull * frontend.max) found.push(bad(`Frontend ${frontend.name}: ${frontend.sessions} of ${frontend.max} clients`, at));
    const failed = grown(frontend, before?.frontends.find((other) => other.rowKey === frontend.rowKey), 'errors');
    if (failed > 0) found.push(bad(`Frontend ${frontend.name}: ${some(failed, 'client', 'clients')} could not be connected to a server in the last 30 s`, at));
  }
  return found;
}

function ofCluster(cluster) {
  if (!cluster) return [];
  const found = [];
  if (!cluster.quorum) found.push(bad(cluster.quorum === null ? 'Cluster: this node is out of contact with the others' : 'Cluster: this partition has no quorum'));
  else if (cluster.manager?.quorum === false) found.push(bad('Cluster: Pacemaker has no quorum'));
  if (cluster.manager?.fencing === false) found.push(warn('Cluster: fencing is disabled, so a failed node may still hold its virtual IP address'));
  if (cluster.manager?.maintenance) found.push(warn('Cluster: in maintenance mode, resources are not moved or restarted'));
  for (const address of cluster.addresses) {
    if (!address.node) found.push(bad(`Address ${address.address} is not assigned to any node`, ['addresses', address.rowKey]));
    else if (address.problem) found.push(warn(`Address ${address.address}: ${address.problem}`, ['addresses', address.rowKey]));
  }
  for (const node of cluster.nodes) {
    const at = ['nodes', node.rowKey];
    if (node.state === 'off') found.push(warn(`Node ${node.name} is off`, at));
    else if (node.state !== 'self' && node.state !== 'member') found.push(bad(`Node ${node.name}: ${node.state}`, at));
    else if (node.managed && node.managed !== 'online') found.push(warn(`Node ${node.name}: Pacemaker reports ${node.managed}`, at));
    else if (node.database === false) found.push(bad(`Node ${node.name} cannot reach the database`, at));
    if (node.detail) found.push(warn(`Node ${node.name}: ${node.detail}`, at));
  }
  return found;
}

/** The content of SHOW PROBLEMS, without databases that already have a line with a link to their hosts. */
function ofHost(state) {
  const hasLine = (text) => state.reach.some((owner) => owner.kind === 'database' && owner.why && text.startsWith(`database "${owner.name}" is not reachable`));
  return state.problems.filter((text) => !hasLine(text)).map((text) => {
    const diagnosis = state.diagnoses.find((one) => one.text === text);
    if (!diagnosis) return bad(text);
    const { kind, subject, severity, summary, evidence, remedy } = diagnosis;
    const pool = state.pools.find((other) => subject === `${other.database}/${other.user}`);
    const grave = severity === 'critical';
    const at = pool && [kind === 'state' ? 'costs' : kind === 'login' ? 'pools' : 'clients', pool.rowKey];
    return { grave, text: summary, evidence: evidence && ` ${evidence}`, advice: remedy, at };
  });
}

/** All problems, the worst first. Rows have their keys as rowKey. */
export function problemsOf(state, before) {
  const all = [...ofProcess(state), ...ofHost(state), ...ofCluster(state.cluster), ...ofFrontends(state, before), ...ofTargets(state, before), ...ofPools(state)];
  return [...all.filter((problem) => problem.grave), ...all.filter((problem) => !problem.grave)];
}

/** Meaning of an empty list: without checks or clients, dcp knows nothing about the databases. */
export function knowledgeOf(state, before) {
  if (state.targets.some((target) => target.check)) return { isGood: true, text: 'No problems.' };
  const unchecked = state.targets.length > 0 ? 'no host has a health check. Add check=pgsql to the database entry.' : 'no host has been used yet.';
  const works = state.pools.some((pool) => grown(pool, before?.pools.find((other) => other.rowKey === pool.rowKey), 'transactions') > 0);
  return works
    ? { isGood: true, text: `No problems seen by clients, but ${unchecked}` }
    : { isGood: false, text: `No problems seen, but no client is active and ${unchecked}` };
}

/** Writes the list; show(table, key) shows a row. Items stay in place while their text is updated, so that focus is kept. */
export class ProblemList {
  constructor(parent, show) {
    this.list = element('ul');
    this.rest = element('button', { type: 'button', hidden: true, onclick: () => this.toggle() });
    this.isOpen = false;
    this.last = [];
    this.none = element('p');
    // The lines' times change each second. Screen readers only announce changes in the number of problems.
    this.count = element('p', { className: 'unseen', role: 'status' });
    this.show = show;
    parent.append(this.count, this.none, this.list, this.rest);
  }

  toggle() {
    this.isOpen = !this.isOpen;
    this.update(this.last);
  }

  /** @param known True if the absence of problems has a meaning: see knowledgeOf. */
  update(problems, known = this.known) {
    this.last = problems;
    this.known = known;
    setText(this.none, known.text);
    this.none.className = known.isGood ? 'good' : 'nothing';
    setText(this.count, problems.length === 0 ? '' : some(problems.length, 'problem', 'problems'));
    this.none.hidden = problems.length > 0;
    this.list.hidden = problems.length === 0;
    const shown = problems.slice(0, this.isOpen ? problems.length : mostShown);
    while (this.list.children.length > shown.length) this.list.lastChild.remove();
    shown.forEach((problem, i) => {
      const item = this.list.children[i] ?? this.list.appendChild(element('li', {}, element('button', { type: 'button' }, element('b'), element('span'), element('span', { className: 'advice' }))));
      const button = item.firstChild;
      item.className = problem.grave ? 'bad' : 'warn';
      button.disabled = !problem.at;
      button.onclick = () => this.show(...problem.at);
      [problem.text, problem.evidence, problem.advice && ` ${problem.advice}`].forEach((text, part) => setText(button.children[part], text));
    });
    this.rest.hidden = problems.length <= mostShown;
    this.rest.setAttribute('aria-expanded', this.isOpen);
    setText(this.rest, this.isOpen ? 'show fewer' : `and ${problems.length - mostShown} more`);
  }
}
