// The advice from observed traffic (observe_traffic). Requested while the page is open.

import { LiveTable, number, setText } from './tables.js';
import { duration } from './charts.js';
import { showText } from './statements.js';
import { span } from './units.js';

const $ = (id) => document.getElementById(id);
const keyOf = (row) => `${row.database}\n${row.user}\n${row.application}`;
const nameOf = (row) => `${row.application || '(no name)'} · ${row.database}/${row.user}`;
const count = (title, key) => ({ title, number: true, text: (row) => number(row[key]), sort: (row) => row[key] });
const outcomeClasses = { limit: 'bad', pin: 'warn', query: 'warn', follow: 'good' };

export function adviceTable(parent) {
  return new LiveTable(parent, 'Traffic and pool size per application', [
    { title: 'application', head: true, text: nameOf },
    count('transactions', 'transactions'),
    count('clients', 'clients'),
    count('concurrent, p99', 'concurrent_p99'),
    count('concurrent, peak', 'concurrent_peak'),
    count('would be pinned', 'pinned'),
    { title: 'longest pin', number: true, text: (a) => (a.pinned > 0 ? duration(a.longest_pin_ms / 1000) : ''), sort: (a) => a.longest_pin_ms },
    { title: 'advice for its pool', wide: true, text: (a) => `${a.reason} ${a.gaps} ${a.next_steps}`.trim() },
  ], keyOf, 'No traffic yet.', { mostRows: 10 });
}

export function adviceStateTable(parent) {
  return new LiveTable(parent, 'Session state per application', [
    { title: 'application', head: true, text: nameOf },
    { title: 'session state', broad: true, text: (s) => s.state },
    count('uses', 'uses'),
    { title: 'can leak today', text: (s) => (s.can_leak ? 'yes' : 'no'), className: (s) => (s.can_leak ? 'bad' : '') },
    { title: 'transaction pooling', text: (s) => s.outcome, className: (s) => outcomeClasses[s.outcome] },
    { title: 'detail', wide: true, text: (s) => (s.cause ? `The statement ${s.cause}. ${s.detail}` : s.detail) },
    { title: 'first statement', wide: true, update: showText, sort: (s) => s.statement },
  ], (s) => `${keyOf(s)}\n${s.state}\n${s.cause}`, 'No session state so far.', { mostRows: 10 });
}

/** Applications share lines, so each is listed once, under its section. */
function configurationOf(applications) {
  const lines = [...applications.map((a) => [a.section, a.line]), ...applications.filter((a) => a.global_line).map((a) => ['pgbouncer', a.global_line])];
  const sections = new Map();
  for (const [section, line] of lines) sections.set(section, (sections.get(section) ?? new Set()).add(line));
  return [...sections].map(([section, own]) => [`[${section}]`, ...own].join('\n')).join('\n');
}

export async function drawAdvice(tables) {
  try {
    const response = await fetch('api/advice');
    if (!response.ok) return;
    const { on, applications, state } = await response.json();
    const period = applications.length > 0 ? ` from ${span(applications[0].seconds)} of traffic` : '';
    setText($('advice-hint'), on
      ? `Predictions for transaction pooling${period}. In the lines for the configuration, ... stands for keys that may hold secrets: copy them from the present entry.`
      : 'Set observe_traffic = 1 to learn whether your applications suit transaction pooling, and at which pool size.');
    $('advice').hidden = !on;
    $('advice-state').hidden = $('advice-lines').hidden = applications.length === 0;
    tables.advice.update(applications);
    tables.adviceState.update(state);
    setText($('advice-lines'), configurationOf(applications));
  } catch {
    // The stream of states reports it if dcp does not respond.
  }
}
