// Operators' actions, and their requests to dcp.

import { element, setText } from './tables.js';

const $ = (id) => document.getElementById(id);
let identity = null;
let askAgain = () => {};

/** Sets the user, and the function to call when dcp no longer accepts the login. */
export function useIdentity(who, whenUnknown) {
  identity = who;
  askAgain = whenUnknown;
}

export function say(text, isBad = false) {
  $('message').hidden = !text;
  $('message').className = isBad ? 'bad' : '';
  setText($('message'), text);
}

export async function post(path, body) {
  const response = await fetch(path, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'X-Dcp-Csrf': identity?.csrf ?? 'none' },
    body: JSON.stringify(body),
  });
  const isJson = (response.headers.get('Content-Type') ?? '').startsWith('application/json');
  return { ok: response.ok, status: response.status, answer: isJson ? await response.json() : { message: await response.text() } };
}

const grave = {
  kill: (name) => `Disconnect all clients of ${name}, close its server connections and pause it?`,
  maint: (name) => `Take ${name} out of service?`,
  pause: (name) => (name ? `Pause ${name}? Its clients wait until it is resumed.` : 'Pause all databases? Clients wait until you resume them.'),
  disable: (name) => `Reject new connections to ${name}? Existing clients stay connected.`,
};
const yes = { kill: 'Kill and pause', maint: 'Start maintenance on', pause: 'Pause', disable: 'Disable' };

/** Asks for confirmation. Returns the value if the action needs one; false if the user cancels. */
function confirmed(text, button, value = null) {
  return new Promise((resolve) => {
    const dialog = $('confirm');
    const field = $('confirm-value');
    setText($('confirm-text'), text);
    setText($('confirm-yes'), button);
    $('confirm-yes').className = value === null ? 'danger' : '';
    field.hidden = field.disabled = value === null;
    field.value = value ?? '';
    const end = (answer) => { dialog.onclose = null; dialog.close(); resolve(answer); };
    $('confirm-form').onsubmit = (event) => { event.preventDefault(); end(value === null || field.value.trim()); };
    $('confirm-no').onclick = () => end(false);
    dialog.onclose = () => resolve(false);
    dialog.showModal();
    if (value === null) $('confirm-no').focus();
    else field.select();
  });
}

async function act(action, name = '') {
  let value;
  if (action === 'weight') {
    value = await confirmed(`Enter a weight for ${name}: 0 to 256, or a percentage of the configured weight. It applies until dcp restarts or the configured weight changes.`, 'Set weight', '100%');
    if (!value) return;
  } else if (grave[action] && !(await confirmed(grave[action](name), `${yes[action]} ${name || 'all'}`))) return;
  await send(`${action} ${name}${value ? ` ${value}` : ''}`, { action, name, ...(value && { value }) });
}

/** Runs an action, and shows its result after the title. */
async function send(title, request, success = null) {
  try {
    const { ok, status, answer } = await post('api/action', request);
    say(`${title}: ${ok && success ? success : answer.message.trim()}`, !ok);
    if (status === 401) askAgain();
  } catch {
    say(`${title}: dcp is not responding`, true);
  }
}

export const isOperator = () => identity?.role === 'operator';

export const nameOf = (client) => `${client.application || 'the client'} from ${client.address}`;

/** Disconnects the client that was clicked, whatever its row or problem shows by the time of the confirmation. */
export async function disconnect(client) {
  const question = `Disconnect ${nameOf(client)} (client ${client.id})? Its open transaction is rolled back. Other clients stay connected.`;
  if (await confirmed(question, 'Disconnect')) await send(nameOf(client), { action: 'kill-client', name: `${client.id}`, process: client.process }, 'disconnected');
}

/** Closes an open question, because dcp does not respond and could not execute the action. */
export const forgetQuestion = () => $('confirm').open && $('confirm').close();

/** A menu with the buttons of a row. It opens for the pointer and for the keyboard's focus. */
function menu(group, name) {
  const opener = element('button', { type: 'button', className: 'opener', textContent: '⋯' });
  opener.setAttribute('aria-label', `Actions for ${name}`);
  const box = element('div', { className: 'menu' }, opener, group);
  // Fixed, because the table's box would cut it off.
  box.addEventListener('focusin', () => {
    const place = opener.getBoundingClientRect();
    group.style.right = `${document.documentElement.clientWidth - place.right}px`;
    group.style.top = `${Math.min(place.bottom + 2, innerHeight - group.offsetHeight - 4)}px`;
  });
  opener.onclick = () => opener.focus();
  return box;
}

/** Buttons in a cell, from [action, label] pairs; created once, and replaced when the pairs change. */
export function actions(cell, name, wanted) {
  const key = wanted.map(([action]) => action).join(' ');
  if (cell.dataset.actions === key) return;
  cell.dataset.actions = key;
  const group = element('div', { className: 'actions' });
  for (const [action, label] of wanted) {
    const button = element('button', { type: 'button', textContent: label });
    button.onclick = (event) => {
      // Closes a menu that the pointer has opened.
      if (event.detail > 0) button.blur();
      act(action, name);
    };
    button.setAttribute('aria-label', `${label} ${name}`);
    if (action === 'kill') button.className = 'danger';
    group.append(button);
  }
  cell.replaceChildren(name ? menu(group, name) : group);
}
