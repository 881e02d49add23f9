// Each application's share of its pool (observe_traffic).

import { LiveTable, element, number, setText } from './tables.js';
import { duration } from './charts.js';

const poolOf = (row) => `${row.database}/${row.pool_user}`;
const keyOf = (row) => `${poolOf(row)}\n${row.user}\n${row.application}`;
const nameOf = (row) => `${row.application || '(no name)'}${row.user === row.pool_user ? '' : ` · ${row.user}`}`;
const figure = (title, key, format = number) => ({ title, number: true, text: (row) => (Number.isNaN(row[key]) ? '–' : format(row[key])), sort: (row) => row[key] || 0 });

/** @param clients The ClientList in which a click lists an application's clients. */
export function applicationTable(parent, clients) {
  const open = (row) => clients.open({ database: row.database, user: row.pool_user, application: row.application, login: row.user }, `${nameOf(row)} in ${poolOf(row)}`);
  const link = (cell, application, row) => {
    if (!cell.firstChild) cell.append(element('button', { type: 'button', className: 'link', title: 'Show the clients of this application', onclick: () => open(row.item) }));
    setText(cell.firstChild, nameOf(application));
  };
  return new LiveTable(parent, 'Applications and their shares of the pools', [
    { title: 'application', head: true, update: link, sort: nameOf },
    { title: 'pool', name: true, text: poolOf },
    figure('share', 'share', (share) => `${Math.round(share * 100)} %`),
    figure('clients', 'clients'),
    figure('servers', 'servers'),
    figure('tx/s', 'transactionRate'),
    { ...figure('errors/s', 'errorRate'), className: (row) => (row.errorRate > 0 ? 'warn' : '') },
    figure('wait per tx', 'waitSeconds', (seconds) => (seconds > 0 ? duration(seconds) : '0 ms')),
  ], keyOf, 'No application is connected.', { mostRows: innerWidth < 600 ? 3 : 10 });
}

/** The applications that were connected between two states, with their rates. The busiest come first. */
export function applicationRows(state, before) {
  const seconds = (state.now - before.now) / 1000;
  const earlier = new Map(before.applications.map((row) => [keyOf(row), row]));
  // The counters of a new application began at 0.
  const grown = (row, key) => Math.max(0, row[key] - (earlier.get(keyOf(row))?.[key] ?? 0));
  const rows = state.applications.map((row) => ({ ...row, time: grown(row, 'server_us') })).filter((row) => row.clients + row.time > 0);
  const poolTimes = new Map();
  for (const row of rows) poolTimes.set(poolOf(row), (poolTimes.get(poolOf(row)) ?? 0) + row.time);
  for (const row of rows) {
    const transactions = grown(row, 'transactions');
    row.share = row.time / poolTimes.get(poolOf(row));
    row.transactionRate = Math.round(transactions / seconds);
    row.errorRate = Math.round((grown(row, 'errors') * 10) / seconds) / 10;
    row.waitSeconds = transactions > 0 ? grown(row, 'wait_us') / 1e6 / transactions : NaN;
  }
  return rows.sort((a, b) => b.time - a.time);
}
