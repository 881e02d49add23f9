// The page: login, the stream of states, the tables, and operators' actions.

import { LiveTable, element, keepingPointedAt, number, setText } from './tables.js';
import { Histogram, Timeline, add, difference, duration } from './charts.js';
import { actions, forgetQuestion, isOperator, post, say, useIdentity, useState } from './actions.js';
import { adviceStateTable, adviceTable, drawAdvice } from './advice.js';
import { applicationRows, applicationTable } from './applications.js';
import { ClientList } from './clients.js';
import { causeTable, costTable, drawCauses, hasCost } from './costs.js';
import { ProblemList, knowledgeOf, problemsOf } from './problems.js';
import { describeReach, markKnown, reachOf } from './reach.js';
import { drawStatements, statementTable } from './statements.js';
import { bytes, span, wait } from './units.js';

const $ = (id) => document.getElementById(id);
const windowSeconds = 30;
let me = null;
let source = null;
let retry = 0;
let states = [];

// Tables -------------------------------------------------------------------------------------------------------------

/** NaN until there are two states to compare. */
const rate = (state, item, key, find) => {
  if (states.length < 2) return NaN;
  const before = states[Math.max(0, states.length - 6)];
  // The counters of a new pool began at 0.
  return Math.max(0, Math.round(((item[key] - (find(before)?.[key] ?? 0)) * 1000) / Math.max(1, state.now - before.now)));
};
const poolIn = (pool) => (state) => state.pools.find((other) => other.database === pool.database && other.user === pool.user);
const last = () => states[states.length - 1];
const rateOf = (pool, key) => rate(last(), pool, key, poolIn(pool));

/** The total time that a target was down, including the current one. */
const downtime = (item) => (item.downSeconds ? ` (${span(item.downSeconds)})`.replaceAll(' ', '\u00a0') : '');

/** Entries share an address's round trip, so it may be known for a target that was never contacted. */
function roundTrip(target) {
  if (target.roundTripMs === undefined || !(target.check || target.total > 0)) return '';
  return target.roundTripMs < 1 ? '< 1 ms' : wait(target.roundTripMs);
}

/** Most pools are never full, so the column only appears after the first pipelined read. */
const followerRate = (title, key) => ({ title, number: true, mayBeMissing: true, text: (p) => (p.followersServed + p.followersWasted > 0 ? number(rateOf(p, key)) : ''), sort: (p) => rateOf(p, key) });

const poolFigures = [
  { title: 'clients active', number: true, text: (p) => number(p.active), sort: (p) => p.active },
  { title: 'waiting', number: true, text: (p) => number(p.waiting), sort: (p) => p.waiting, className: (p) => (p.waiting > 0 ? 'warn' : '') },
  { title: 'longest wait', number: true, text: (p) => wait(p.maxWaitMs), sort: (p) => p.maxWaitMs, className: (p) => (p.maxWaitMs > 1000 ? 'bad' : '') },
  { title: 'servers active', number: true, text: (p) => p.servers.active + p.servers.canceled },
  { title: 'reset', number: true, text: (p) => p.servers.tested },
  { title: 'idle', number: true, text: (p) => p.servers.idle + p.servers.used },
  { title: 'login', number: true, text: (p) => p.servers.login },
  { title: 'size', number: true, text: (p) => p.size || '∞' },
  { title: 'tx/s', number: true, text: (p) => number(rateOf(p, 'transactions')), sort: (p) => rateOf(p, 'transactions') },
  { title: 'queries/s', number: true, text: (p) => number(rateOf(p, 'queries')), sort: (p) => rateOf(p, 'queries') },
  followerRate('pipelined/s', 'followersServed'),
  followerRate('wasted/s', 'followersWasted'),
];

/** A database without a pool has no figures. */
const ifPool = (column) => ({ ...column, text: (p) => (p.user ? column.text(p) : ''), sort: (p) => (p.user ? (column.sort ?? column.text)(p) : -1) });

let tables = null;

function build() {
  tables = {
    pools: new LiveTable($('pools'), 'Pools: client and server connections by state', [
      { title: 'database', head: true, text: (p) => p.database, update: clientsButton, sort: (p) => p.database },
      { title: 'user', name: true, text: (p) => p.user ?? '(no pool)', className: (p) => (p.user ? '' : 'nothing') },
      { title: 'mode', broad: true, text: (p) => p.mode ?? '' },
      { title: 'state', text: (p) => [p.hasNoHost && 'no host up', p.state].filter((word) => word && !(p.hasNoHost && word === 'active')).join(', '), className: (p) => (p.hasNoHost ? 'bad' : p.state === 'active' ? '' : 'warn') },
      ...poolFigures.map(ifPool),
      ...(isOperator() ? [{ title: 'actions', wide: true, update: (cell, p) => actions(cell, p.database, poolActions(p)) }] : []),
    ], (p) => `${p.database}\n${p.user}`, 'No databases yet. A pool is created when its first client connects.', { needsAttention: (p) => p.waiting > 0 || p.hasNoHost || p.state !== 'active', nameOf: (p) => (p.user ? `${p.database}/${p.user}` : '') }),
    frontends: new LiveTable($('frontends'), 'Frontends', [
      { title: 'frontend', head: true, text: (f) => f.name },
      { title: 'bind', broad: true, text: (f) => f.bind },
      { title: 'balance', text: (f) => f.balance },
      { title: 'clients', number: true, text: (f) => f.sessions },
      { title: 'peak', number: true, text: (f) => f.peak },
      { title: 'limit', number: true, text: (f) => f.max || '∞' },
      { title: 'queue', number: true, text: (f) => f.waiting },
      { title: 'total', number: true, text: (f) => number(f.total), sort: (f) => f.total },
      { title: 'new/s', number: true, text: (f) => number(f.rate), sort: (f) => f.rate },
      { title: 'in', number: true, text: (f) => bytes(f.received), sort: (f) => f.received },
      { title: 'out', number: true, text: (f) => bytes(f.sent), sort: (f) => f.sent },
      { title: 'errors', number: true, text: (f) => f.errors },
      { title: 'denied', number: true, text: (f) => f.denied },
      { title: 'retries', number: true, text: (f) => f.retries },
      { title: 'targets up', number: true, text: (f) => `${f.up}/${f.targets}${downtime(f)}`, className: (f) => (f.up === f.targets ? '' : 'bad') },
    ], (f) => f.name, 'No frontends are configured.', { needsAttention: (f) => f.waiting > 0 || f.up < f.targets }),
    targets: new LiveTable($('targets'), 'Frontend servers and database hosts, with their health checks', [
      { title: 'target', head: true, text: (t) => `${t.owner}/${t.name}`, className: (t) => (t.owner.length + t.name.length < 28 ? 'short' : '') },
      { title: 'address', broad: true, text: (t) => t.address ?? 'not resolved' },
      { title: 'status', text: (t) => (t.isKnown ? t.status : t.status.replace('no check', 'unknown')).replaceAll(' ', '\u00a0'), className: statusClass },
      { title: 'since', number: true, text: (t) => span(t.sinceSeconds), sort: (t) => t.sinceSeconds },
      { title: 'role', mayBeMissing: true, text: (t) => t.role ?? '' },
      { title: 'round trip', number: true, mayBeMissing: true, text: roundTrip, sort: (t) => t.roundTripMs ?? -1 },
      { title: 'lag', number: true, mayBeMissing: true, text: (t) => (t.lagSeconds === undefined ? '' : wait(t.lagSeconds * 1000)), sort: (t) => t.lagSeconds ?? -1, className: (t) => (t.late ? 'bad' : '') },
      { title: 'connections', number: true, text: (t) => (t.max ? `${t.connections}/${t.max}` : t.connections), sort: (t) => t.connections },
      { title: 'peak', number: true, text: (t) => t.peak },
      { title: 'weight', number: true, text: (t) => `${t.weight}${t.backup ? ' backup' : ''}`, sort: (t) => t.weight },
      { title: 'total', number: true, text: (t) => number(t.total), sort: (t) => t.total },
      { title: 'new/s', number: true, text: (t) => number(t.rate), sort: (t) => t.rate },
      { title: 'errors', number: true, text: (t) => t.errors },
      { title: 'downs', number: true, text: (t) => `${t.downs}${downtime(t)}`, sort: (t) => t.downSeconds },
      { title: 'checks', wide: true, update: history },
      ...(isOperator() ? [{ title: 'actions', wide: true, update: (cell, t) => actions(cell, `${t.owner}/${t.name}`, targetActions(t)) }] : []),
    ], (t) => `${t.kind}\n${t.owner}\n${t.name}\n${t.address}`, 'No targets.', { needsAttention: (t) => !t.up || t.late || t.admin !== 'ready' }),
    closes: new LiveTable($('closes'), 'Why connections were closed', [
      { title: 'reason', head: true, text: (c) => c.reason },
      { title: 'side', text: (c) => c.side },
      { title: 'count', number: true, text: (c) => number(c.count), sort: (c) => c.count },
    ], (c) => `${c.side}\n${c.reason}`, 'None yet.'),
  };
  tables.addresses = new LiveTable($('addresses'), 'Virtual IP addresses and the nodes that hold them', [
    { title: 'address', head: true, text: (a) => a.address },
    { title: 'held by', text: (a) => a.node ?? 'no node', className: (a) => (a.node ? 'good' : 'bad') },
    { title: 'name', text: (a) => a.name },
    { title: 'problem', text: (a) => a.problem, className: (a) => (a.problem ? 'warn' : '') },
  ], (a) => a.name, 'No virtual IP addresses are known because Pacemaker is not responding.', { needsAttention: (a) => !a.node || a.problem });
  tables.nodes = new LiveTable($('nodes'), 'Nodes', [
    { title: 'node', head: true, text: (n) => n.name },
    { title: 'state', text: (n) => n.state, className: (n) => nodeClass(n) },
    { title: 'holds', text: (n) => n.holds },
    { title: 'Pacemaker', text: (n) => n.managed ?? '', className: (n) => (n.managed === 'online' || !n.managed ? '' : 'bad') },
    { title: 'database', text: (n) => (n.database === null ? '' : n.database ? 'reachable' : 'unreachable'), className: (n) => (n.database === false ? 'bad' : '') },
    { title: 'version', text: (n) => n.version },
    { title: 'problem', text: (n) => n.detail, className: () => 'warn' },
  ], (n) => `${n.id}`, 'No nodes.', { needsAttention: (n) => nodeClass(n) === 'bad' || n.database === false || (n.managed ?? 'online') !== 'online' });
  tables.budgets = new LiveTable($('budgets'), 'Cluster-wide limits', [
    { title: 'shared limit', head: true, text: (b) => b.budget },
    { title: 'node', text: (b) => b.node },
    { title: 'total', number: true, text: (b) => b.total },
    { title: 'guaranteed', number: true, text: (b) => b.guaranteed },
    { title: 'limit', number: true, text: (b) => b.limit },
    { title: 'used', number: true, text: (b) => b.used ?? '' },
    { title: 'state', text: (b) => b.state, className: (b) => (b.state === 'shared' ? 'good' : 'warn') },
  ], (b) => `${b.budget}\n${b.node}`, '', { needsAttention: (b) => b.state !== 'shared' });
  tables.applications = applicationTable($('applications'), clients);
  tables.statements = statementTable($('statements'));
  tables.costs = costTable($('costs'), rateOf);
  tables.causes = causeTable($('causes'));
  tables.advice = adviceTable($('advice'));
  tables.adviceState = adviceStateTable($('advice-state'));
  tables.closes.sortBy(2);
  $('global-actions').hidden = !isOperator();
}

function nodeClass(node) {
  if (node.state === 'self' || node.state === 'member') return 'good';
  return node.state === 'off' ? '' : 'bad';
}

function showCluster(cluster) {
  $('cluster-section').hidden = !cluster;
  if (!cluster) return;
  const { manager } = cluster;
  const words = [cluster.quorum === null ? 'out of contact with the other nodes' : cluster.quorum ? 'quorum' : 'no quorum'];
  if (manager) {
    if (manager.quorum !== cluster.quorum) words.push(manager.quorum ? 'Pacemaker has quorum' : 'Pacemaker has no quorum');
    words.push(manager.coordinator ? `coordinator ${manager.coordinator}` : 'no coordinator', `fencing ${manager.fencing ? 'on' : 'off'}`);
    if (manager.maintenance) words.push('maintenance mode: resources are not moved or restarted');
  }
  setText($('cluster-state'), words.join(' · '));
  $('cluster-state').className = `hint ${cluster.quorum && manager?.quorum !== false ? '' : 'bad'}`;
  for (const node of cluster.nodes) node.holds = cluster.addresses.filter((address) => address.node === node.name).map((address) => address.address).join(', ');
  for (const name of ['addresses', 'nodes', 'budgets']) tables[name].update(cluster[name]);
  $('budgets').hidden = cluster.budgets.length === 0;
}

/** The section is hidden while session state costs nothing and no statement has caused a cost. */
function showCosts(state) {
  const before = new Map(states[0].pools.map((pool) => [pool.rowKey, pool]));
  const pools = state.pools.filter((pool) => hasCost(pool, before.get(pool.rowKey)));
  const cost = new Map(pools.map((pool) => [pool, rateOf(pool, 'questions') + rateOf(pool, 'cleanings')]));
  tables.costs.update(pools.sort((a, b) => cost.get(b) - cost.get(a)));
  $('causes').hidden = tables.causes.rows.size === 0;
  $('costs-section').hidden = pools.length === 0 && $('causes').hidden;
  contentsEntry('costs', 'Session state', $('costs-section').hidden ? null : undefined);
}

/** A pool's name is a link to its clients. */
function clientsButton(cell, pool, row) {
  if (!pool.user) {
    setText(cell, pool.database);
    return;
  }
  if (!cell.firstChild) cell.append(element('button', { type: 'button', className: 'link', title: 'Show the clients of this pool', onclick: () => clients.open(row.item) }));
  setText(cell.firstChild, pool.database);
}

/** Only "Resume all" ends the pause that "Pause all" has begun. */
function pauseAction(pool) {
  if (pool.paused) return ['resume', 'Resume'];
  return last().state === 'paused' ? ['resume', 'Resume all', ''] : ['pause', 'Pause'];
}

function poolActions(pool) {
  return [
    pauseAction(pool),
    ['reconnect', 'Reconnect'],
    pool.disabled ? ['enable', 'Enable'] : ['disable', 'Disable'],
    ['kill', 'Kill and pause'],
  ];
}

function targetActions(target) {
  const wanted = [['ready', 'Ready'], ['drain', 'Drain'], ['maint', 'Maint']].filter(([action]) => action !== target.admin);
  return [...wanted, ['weight', 'Weight']];
}

/** Targets without health checks are neither good nor bad. */
function statusClass(target) {
  if (!target.up) return 'bad';
  if (target.admin !== 'ready' || target.status.includes('/')) return 'warn';
  return target.check ? 'good' : '';
}

function history(cell, target) {
  const results = target.history;
  const newest = results[results.length - 1];
  const key = newest ? `${newest.at} ${results.length}` : 'none';
  if (cell.dataset.key === key) return;
  cell.dataset.key = key;
  if (!newest) {
    setText(cell, target.check ? 'not yet' : 'none');
    return;
  }
  const failed = results.filter((result) => !result.ok).length;
  const strip = element('span', { className: 'history', role: 'img' });
  strip.setAttribute('aria-label', `last ${results.length} checks, ${failed} failed`);
  for (const result of results) strip.append(element('span', { className: result.ok ? '' : 'fail', title: `${new Date(result.at).toISOString().slice(11, 19)} ${result.text} ${result.ms} ms` }));
  // A passed check only shows its code; a failed one shows the full reason.
  cell.replaceChildren(strip, element('span', { className: 'small', textContent: ` ${target.check}: ${newest.ok ? newest.text.split(' ')[0] : newest.text}, ${newest.ms}\u00a0ms` }));
}

// States -------------------------------------------------------------------------------------------------------------

const clients = new ClientList($('clients'));
const charts = [
  ['login', 'Login', 'Client login time', ['login', 'logins']],
  ['wait', 'Waiting', 'Wait time for a server connection', ['request', 'requests']],
  ['server', 'Server', 'Query time, from sending the query to the end of the response', ['query', 'queries']],
  ['total', 'Total', 'Transaction time as seen by clients', ['transaction', 'transactions']],
].map(([kind, title, text, nouns]) => ({ kind, chart: new Histogram($('latency'), title, text, nouns) }));

function drawLatency(state) {
  const before = states[0] === state ? null : states[0];
  const wanted = $('latency-pool').value;
  const pools = state.pools.filter((pool) => !wanted || wanted === `${pool.database}/${pool.user}`);
  let hasAny = false;
  for (const { kind, chart } of charts) {
    const sum = new Map();
    for (const pool of pools) add(sum, before ? difference(pool.latency[kind], poolIn(pool)(before)?.latency[kind]) : new Map());
    hasAny = chart.update(sum, state.buckets) || hasAny;
  }
  $('latency-none').hidden = hasAny;
  setText($('latency-none'), explainNoLatency(pools));
}

function explainNoLatency(pools) {
  if (pools.some((pool) => pool.waiting > 0)) return 'Nothing has finished in this period, and clients are waiting.';
  if (pools.some((pool) => pool.transactions > 0 || pool.servers.active > 0)) return 'Nothing has finished in this period.';
  return 'No data yet. Charts appear after the first transaction.';
}

// The last hour, which dcp records even if the page is not open.

const count = (value) => number(Math.round(value));
const hour = [
  ['Clients', 'Connected clients', ['clients'], [''], count, 2],
  ['Waiting', 'Clients waiting for a server connection', ['waiting'], [''], count, 2],
  ['Transactions/s', 'Transactions per second', ['transactions'], [''], count, 2],
  ['Latency', 'Transaction time as seen by clients', ['p50', 'p99'], ['p50', 'p99'], duration, 1e-3],
  ['Rejected or disconnected', 'Clients rejected or disconnected with an error, per 10 seconds', ['refused'], [''], count, 2],
].map(([title, text, columns, names, format, least]) => ({ columns, chart: new Timeline($('hour'), title, text, names, format, least) }));

let recorded = [];

/** Without a finished transaction there is no latency. In a stall, the oldest request shows what it is at least. */
function withLatency(point) {
  if (point.p99 > 0 || point.transactions > 0) return point;
  const least = point.unfinished >= 1 ? point.unfinished : null;
  return { ...point, p50: least, p99: least, note: least ? `nothing finished for ${duration(least)}` : 'no transactions' };
}

async function readHour() {
  if ($('live').hidden) return;
  try {
    const { columns, points } = await (await fetch('api/history')).json();
    recorded = points.map((point) => withLatency(Object.fromEntries(columns.map((name, i) => [name, point[i]]))));
    drawHour(last());
  } catch {
    // The stream of states reports it if dcp does not respond.
  }
}

/** Charts of figures that the summary has too end with the same value. */
function drawHour(state) {
  const present = { at: state.now, clients: state.clients, waiting: state.pools.reduce((sum, pool) => sum + pool.waiting, 0) };
  for (const { columns, chart } of hour) {
    const points = columns[0] in present ? [...recorded, present] : recorded;
    chart.update(points.map((point) => ['at', ...columns].map((name) => point[name])), state.now, columns[0] === 'p50' ? recorded.at(-1)?.note : null);
  }
}

function updateChoices(state) {
  const names = state.pools.map((pool) => `${pool.database}/${pool.user}`);
  const select = $('latency-pool');
  const known = [...select.options].slice(1).map((option) => option.value);
  if (names.join('\n') === known.join('\n')) return;
  const chosen = select.value;
  select.replaceChildren(select.options[0], ...names.map((name) => element('option', { value: name, textContent: name })));
  select.value = names.includes(chosen) ? chosen : '';
}

// Problems, links to the sections, and the age of the figures ---------------------------------------------------------

const problems = new ProblemList($('problems'), (table, key) => {
  if (table === 'clients') clients.open(last().pools.find((pool) => pool.rowKey === key));
  else tables[table].show(key);
});
const contents = new Map();

/** A link to a section, with its number of rows. */
function contentsEntry(id, title, count) {
  let link = contents.get(id);
  if (!link) {
    link = element('a', { href: `#${id}-title` });
    contents.set(id, link);
    $('contents').append(link);
  }
  link.hidden = count === null;
  setText(link, count === undefined ? title : `${title} ${number(count)}`);
}

const staleAfter = 4000;
let heardAt = null;

/** Shows the age of figures that are no longer updated, because they look like good news otherwise. */
function lookAtAge() {
  const age = heardAt === null || $('live').hidden ? 0 : performance.now() - heardAt;
  const isStale = age > staleAfter;
  document.body.classList.toggle('stale', isStale);
  $('stale').hidden = !isStale;
  if (!isStale) return;
  forgetQuestion();
  setText($('stale'), `dcp is not responding. The data on this page is ${span(age / 1000)} old.`);
  setText($('state'), 'no response');
  $('state').className = 'badge bad';
  document.title = `(no response) dcp ${last()?.host ?? ''}`;
}

const summary = new Map();

function figure(title, text, className = '', isBroad = false, note = '') {
  let tile = summary.get(title);
  if (!tile) {
    tile = { value: element('dd'), note: element('dd', { className: 'note' }) };
    summary.set(title, tile);
    $('summary').append(element('div', { className: isBroad ? 'broad' : '' }, element('dt', { textContent: title }), tile.value, tile.note));
  }
  setText(tile.value, text);
  setText(tile.note, note);
  tile.value.className = className;
}

/** The pools with the states of their databases. A database without a pool has a row too, for its actions. */
function poolRowsOf(state, reach) {
  const byName = new Map(state.databases.map((database) => [database.name, database]));
  const used = new Set(state.pools.map((pool) => pool.database));
  const lost = new Set(reach.filter((owner) => owner.kind === 'database' && !owner.isUp).map((owner) => owner.name));
  const rows = [...state.pools, ...state.databases.filter(({ name }) => !used.has(name)).map(({ name }) => ({ database: name }))];
  for (const row of rows) {
    const database = byName.get(row.database);
    row.paused = Boolean(database?.paused);
    row.disabled = Boolean(database?.disabled);
    row.hasNoHost = lost.has(row.database);
    const pause = database?.pausing ? 'pausing' : (row.paused || state.state === 'paused') && 'paused';
    row.state = [pause, row.disabled && 'disabled'].filter(Boolean).join(', ') || 'active';
  }
  return rows;
}

function show(state) {
  const isFirst = $('live').hidden;
  $('live').hidden = false;
  useState(state);
  if (states.length > 0 && states[states.length - 1].started !== state.started) states = [];
  states.push(state);
  while (states.length > windowSeconds + 1) states.shift();
  markKnown(state, states[0]);
  const reach = reachOf(state);
  state.poolRows = poolRowsOf(state, reach);
  const sum = (key) => state.pools.reduce((all, pool) => all + (typeof key === 'function' ? key(pool) : pool[key]), 0);
  const waiting = sum('waiting');
  setText($('host'), state.host);
  nameRows(state);
  const wrong = problemsOf(state);
  const known = knowledgeOf(state, states.length > 1 ? states[0] : null);
  problems.update(wrong, known);
  $('state').className = `badge ${state.state !== 'active' ? 'warn' : wrong.length === 0 && known.isGood ? 'good' : ''}`;
  document.title = `${wrong.length > 0 ? `(${wrong.length}) ` : ''}dcp ${state.host}`;
  setText($('state'), state.state === 'paused' && state.databases.some((database) => database.pausing) ? 'pausing' : state.state);
  setText($('sql-hidden'), state.sqlHidden);
  $('sql-hidden').hidden = !state.sqlHidden;
  figure('clients', number(state.clients), '', false, `of ${number(state.maxClients)}`);
  figure('waiting', number(waiting), waiting > 0 ? 'warn' : '');
  for (const [kind, title] of [['database', 'databases'], ['frontend', 'frontends']]) {
    const owners = reach.filter((owner) => owner.kind === kind);
    const { text, note, isBad } = describeReach(owners);
    if (owners.length > 0 || summary.has(title)) figure(title, text, isBad ? 'bad' : '', true, note);
  }
  figure('servers in use', number(sum((pool) => pool.servers.active + pool.servers.tested)));
  figure('servers idle', number(sum((pool) => pool.servers.idle + pool.servers.used)));
  figure('transactions/s', number(sum((pool) => rateOf(pool, 'transactions'))));
  figure('CPU', `${number(loadOf(state, 'cpuSeconds'))} %`);
  figure('memory', bytes(state.memory));
  figure('uptime', span(state.uptimeSeconds));
  tables.pools.update(state.poolRows);
  $('applications-part').hidden = state.applications.length === 0 && !state.maxObservedPools;
  $('unobserved').hidden = !state.maxObservedPools;
  setText($('unobserved'), `dcp observes only the first ${state.maxObservedPools} pools, so the applications of later ones are missing here. Click such a pool to see its clients.`);
  tables.applications.update(applicationRows(state, states[Math.max(0, states.length - 6)]));
  for (const name of ['frontends', 'targets', 'closes']) tables[name].update(state[name]);
  contentsEntry('pools', 'Pools', state.pools.length);
  contentsEntry('hour', 'Last hour');
  contentsEntry('latency', 'Latency');
  contentsEntry('statements', 'Statements');
  showCosts(state);
  contentsEntry('advice', 'Advice');
  $('frontends-section').hidden = state.frontends.length === 0;
  contentsEntry('frontends', 'Frontends', state.frontends.length || null);
  contentsEntry('targets', 'Targets', state.targets.length);
  contentsEntry('cluster', 'Cluster', state.cluster ? state.cluster.nodes.length : null);
  contentsEntry('closes', 'Closed connections');
  showCluster(state.cluster);
  clients.explainOthers(state);
  clients.renew();
  updateChoices(state);
  drawLatency(state);
  drawHour(state);
  globalActions(state);
  if (isFirst) {
    readHour();
    drawFacts();
    drawCauses(tables.causes);
    drawAdvice(tables);
    drawStatements(tables.statements, $('statements-hint'));
  }
  setText($('footer'), `${state.version} · ${state.transport}, ${state.reactors} event loop${state.reactors === 1 ? '' : 's'} · metrics at /metrics`);
}

/** Updates the command to connect and the time of the last reload; rarely, because they change rarely. */
async function drawFacts() {
  if ($('live').hidden) return;
  try {
    const response = await fetch('api/facts');
    if (!response.ok) return;
    const facts = await response.json();
    setText($('connect'), facts.connect);
    for (const id of ['connect-label', 'connect']) $(id).hidden = !facts.connect;
    // Browsers offer the clipboard only with TLS, or on localhost.
    $('copy').hidden = !facts.connect || !navigator.clipboard;
    setText($('file'), `Configuration loaded ${new Date(facts.readAt).toLocaleString('en-GB')}`);
  } catch {
    // The stream of states reports it if dcp does not respond.
  }
}

/** The key of each table's rows. */
function nameRows(state) {
  const all = { ...state, ...(state.cluster ?? {}), pools: state.poolRows };
  for (const [name, table] of Object.entries(tables)) for (const row of all[name] ?? []) row.rowKey = table.key(row);
}

function loadOf(state, key) {
  const before = states[Math.max(0, states.length - 6)];
  return before === state ? NaN : Math.round(((state[key] - before[key]) * 100000) / Math.max(1, state.now - before.now));
}

function globalActions(state) {
  if (!isOperator()) return;
  actions($('global-actions'), '', [state.state === 'paused' ? ['resume', 'Resume all'] : ['pause', 'Pause all'], ['reload', 'Reload configuration']]);
}

// Login --------------------------------------------------------------------------------------------------------------

function listen() {
  source?.close();
  source = new EventSource('api/events');
  let hasHeard = false;
  source.onmessage = (event) => {
    hasHeard = true;
    heardAt = performance.now();
    keepingPointedAt(() => show(JSON.parse(event.data)));
    lookAtAge();
  };
  // dcp ends the stream when the login or its users change. If it has refused the stream because there are too many, the page polls.
  source.onerror = () => {
    source.close();
    retry = setTimeout(hasHeard ? begin : () => look().then(begin), hasHeard ? 200 : 2000);
  };
}

/** Requests a single state, if there is no stream. */
async function look() {
  try {
    const response = await fetch('api/status');
    if (!response.ok) return;
    heardAt = performance.now();
    const state = await response.json();
    keepingPointedAt(() => show(state));
  } catch {
    // The next request may succeed.
  }
}

function askLogin(reason) {
  source?.close();
  clearTimeout(retry);
  forgetQuestion();
  me = null;
  useIdentity(me, begin);
  $('live').hidden = true;
  $('login').hidden = false;
  $('logout').hidden = true;
  lookAtAge();
  setText($('login-reason'), reason);
  setText($('who'), '');
  setText($('state'), 'not logged in');
  $('state').className = 'badge';
  document.title = `Log in to dcp ${last()?.host ?? ''}`;
  $('user').focus();
}

function welcome(identity) {
  const isAnother = me?.role !== identity.role || me?.name !== identity.name;
  me = identity;
  useIdentity(me, begin);
  $('login').hidden = true;
  $('logout').hidden = !me.csrf;
  setText($('who'), me.name ? `${me.name}, ${me.role}` : 'Read-only. To allow actions, add a user to [web].');
  if (isAnother) {
    // Nothing may remain that only the last user could see or do.
    $('live').hidden = true;
    forgetQuestion();
    clients.close();
    for (const id of ['pools', 'applications', 'frontends', 'targets', 'addresses', 'nodes', 'budgets', 'statements', 'costs', 'causes', 'advice', 'advice-state', 'closes']) $(id).replaceChildren();
    build();
    filter();
  }
  listen();
}

async function begin() {
  clearTimeout(retry);
  try {
    const response = await fetch('api/me');
    if (response.status === 401) askLogin(response.headers.get('X-Dcp-Lost-Login') ?? 'This dashboard is for the users in [web].');
    else if (response.ok) welcome(await response.json());
    else throw new Error();
  } catch {
    setText($('state'), 'no response');
    $('state').className = 'badge bad';
    retry = setTimeout(begin, 2000);
  }
}

$('login').onsubmit = async (event) => {
  event.preventDefault();
  setText($('login-problem'), '');
  try {
    const { ok, answer } = await post('api/login', { user: $('user').value, password: $('password').value });
    $('password').value = '';
    if (ok) welcome(answer);
    else setText($('login-problem'), answer.message);
  } catch {
    setText($('login-problem'), 'dcp is not responding');
  }
};
$('logout').onclick = async () => {
  try {
    const { ok, status, answer } = await post('api/logout', {});
    // dcp answers so if the login has already ended. A proxy's 401 has another text.
    if (ok || (status === 401 && answer.message.startsWith('authentication required'))) {
      say('');
      askLogin('You have logged out.');
    } else say(`The logout failed with status ${status}. You are still logged in.`, true);
  } catch {
    say('The logout failed, because dcp is not responding. You may still be logged in.', true);
  }
};
function filter() {
  for (const table of Object.values(tables ?? {})) table.filterBy($('filter').value);
  clients.search($('filter'));
}

$('filter').oninput = filter;
$('copy').onclick = async () => {
  await navigator.clipboard.writeText($('connect').textContent);
  setText($('copy'), 'Copied');
  setTimeout(() => setText($('copy'), 'Copy'), 2000);
};
$('latency-pool').onchange = () => drawLatency(last());
setInterval(lookAtAge, 1000);
setInterval(readHour, 10000);
setInterval(() => $('live').hidden || drawStatements(tables.statements, $('statements-hint')), 10000);
setInterval(() => $('live').hidden || drawCauses(tables.causes), 5000);
setInterval(() => $('live').hidden || drawAdvice(tables), 10000);
setInterval(drawFacts, 3000);
begin();
