// The cost of session state: rates for each pool, and the statements that cause it.

import { LiveTable, number } from './tables.js';
import { showText } from './statements.js';

const counters = [['questions', 'state queries/s'], ['cleanings', 'resets/s'], ['restores', 'restores/s'], ['ownAnswers', 'answered by dcp/s']];
const keyOf = (cause) => `${cause.database}\n${cause.user}\n${cause.statement ?? cause.place}\n${cause.reason}`;
const total = (cause) => cause.questions + cause.cleanings;

/** @param rateOf Gives the rate of a pool's counter. */
export function costTable(parent, rateOf) {
  return new LiveTable(parent, 'Session state cost per pool', [
    { title: 'pool', head: true, text: (p) => `${p.database}/${p.user}` },
    ...[['transactions', 'tx/s'], ...counters].map(([key, title]) => ({ title, number: true, text: (p) => number(rateOf(p, key)), sort: (p) => rateOf(p, key) })),
  ], (p) => `${p.database}\n${p.user}`, 'No cost in the last 30 seconds.');
}

/** True if session state has cost the pool anything since an earlier state, which a new pool does not have. */
export const hasCost = (pool, before) => counters.some(([key]) => pool[key] > (before?.[key] ?? 0));

export function causeTable(parent) {
  return new LiveTable(parent, 'Statements that cause the most state queries and resets', [
    { title: 'statement', head: true, update: showText, sort: (c) => c.statement },
    { title: 'reason', wide: true, text: (c) => c.reason },
    { title: 'pool', wide: true, text: (c) => `${c.database}/${c.user}` },
    { title: 'state queries', number: true, text: (c) => number(c.questions), sort: (c) => c.questions },
    { title: 'resets', number: true, text: (c) => number(c.cleanings), sort: (c) => c.cleanings },
    { title: 'current rate/s', number: true, text: (c) => (c.rate === undefined ? '' : number(Math.round(c.rate))), sort: (c) => c.rate ?? 0 },
  ], keyOf, '', { mostRows: 10 });
}

/** A rate over a shorter time is mostly noise. */
const shortestRateMs = 3000;
let earlier = null;

/** Requests the statements. Those that cost most now come first, so that a fixed one does not stay on top. */
export async function drawCauses(table) {
  try {
    const response = await fetch('api/state-causes');
    if (!response.ok) return;
    const { now, causes } = await response.json();
    // Hidden statements differ only in their places, which change, so they get no rate.
    causes.forEach((cause, place) => { cause.place = place; });
    for (const cause of earlier && now - earlier.now >= shortestRateMs ? causes : []) {
      const before = earlier.totals.get(keyOf(cause));
      if (before !== undefined && cause.statement !== null) cause.rate = (Math.max(0, total(cause) - before) * 1000) / (now - earlier.now);
    }
    earlier = { now, totals: new Map(causes.map((cause) => [keyOf(cause), total(cause)])) };
    table.update(causes.sort((a, b) => (b.rate ?? 0) - (a.rate ?? 0)));
  } catch {
    // The stream of states reports it if dcp does not respond.
  }
}
