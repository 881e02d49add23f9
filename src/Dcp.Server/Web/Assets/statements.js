// The statements that took most time in the last hour. Requested while the page is open.

import { LiveTable, element, number, setText } from './tables.js';
import { duration } from './charts.js';

const time = (ms) => duration(ms / 1000);
const share = (part, whole) => (whole > 0 ? `${Math.round((part * 100) / whole)} %` : '');

/** A long text shows its first lines until it is clicked. */
export function showText(cell, statement) {
  if (statement.statement === null) {
    setText(cell, '(hidden)');
    return;
  }
  if (!cell.firstElementChild) {
    const button = element('button', { type: 'button', className: 'link statement', title: 'Show the full statement' });
    button.setAttribute('aria-expanded', false);
    button.onclick = () => button.setAttribute('aria-expanded', button.getAttribute('aria-expanded') !== 'true');
    cell.replaceChildren(button);
  }
  setText(cell.firstChild, statement.statement);
}

export function statementTable(parent) {
  return new LiveTable(parent, 'Most time-consuming statements', [
    { title: 'statement', head: true, update: showText, sort: (s) => s.statement },
    { title: 'pool', broad: true, text: (s) => `${s.database}/${s.user}` },
    { title: 'database time', number: true, text: (s) => share(s.databaseMs, s.allMs), sort: (s) => s.databaseMs },
    { title: 'calls', number: true, text: (s) => number(s.calls), sort: (s) => s.calls },
    { title: 'mean', number: true, text: (s) => time(s.meanMs), sort: (s) => s.meanMs },
    { title: 'max', number: true, text: (s) => time(s.maxMs), sort: (s) => s.maxMs },
    { title: 'waiting', number: true, text: (s) => share(s.waitMs, s.totalMs), sort: (s) => s.waitMs / s.totalMs },
    { title: 'sending', number: true, text: (s) => share(s.sendMs, s.totalMs), sort: (s) => s.sendMs / s.totalMs },
    { title: 'rows', number: true, text: (s) => number(s.rows), sort: (s) => s.rows },
    { title: 'errors', number: true, text: (s) => number(s.errors), sort: (s) => s.errors, className: (s) => (s.errors > 0 ? 'warn' : '') },
  ], (s) => `${s.database}\n${s.user}\n${s.statement ?? s.place}`, 'None in the last hour.', { mostRows: innerWidth < 600 ? 3 : 10 });
}

/** Requests the list, and writes a line about it. */
export async function drawStatements(table, hint) {
  try {
    const response = await fetch('api/statements');
    if (!response.ok) return;
    const { on, databaseMs, statements, sqlHidden } = await response.json();
    setText(hint, on
      ? `Top statements by database time in the last hour, with literal values removed. "Waiting" is time spent waiting for a server connection, and "sending" is time until the client has read the response. ${sqlHidden ?? ''}`
      : 'Statement tracking is disabled. Set track_statements = 1 to see the most time-consuming statements.');
    table.box.hidden = !on && statements.length === 0;
    table.update(statements.map((statement, place) => ({ ...statement, place, allMs: databaseMs })));
  } catch {
    // The stream of states reports it if dcp does not respond.
  }
}
