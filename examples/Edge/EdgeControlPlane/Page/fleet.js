// Renders the fleet from the server's event stream. Names and reasons are always inserted as text and never parsed as HTML.

const silence = 5000; // The stream sends updates more often than this.
const pause = 1000;
const $ = selector => document.querySelector(selector);

function h(name, attributes, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) if (value != null) element.setAttribute(key, value);
  element.append(...children.filter(child => child != null));
  return element;
}

/** Replaces the children only if they have changed, which avoids repeated screen reader announcements and lost focus. */
function fill(element, ...children) {
  const next = h('div', {}, ...children);
  if (next.innerHTML !== element.innerHTML) element.replaceChildren(...next.childNodes);
}

const count = (number, one, many) => `${number} ${number === 1 ? one : many}`;
const time = date => new Date(date).toLocaleTimeString([], { hourCycle: 'h23' });

/** Node names, by the node ids that appear in reasons. */
const names = new Map();
const named = text => text?.replace(/\b[0-9a-f]{32}\b/g, id => names.get(id) ?? id);

const deploymentStates = {
  in_progress: ['busy', 'In progress'], completed: ['good', 'Running'], rolled_back: ['bad', 'Rolled back'], failed: ['bad', 'Failed'], superseded: ['past', 'Replaced'],
};
const statuses = { online: ['good', 'Online'], syncing: ['busy', 'Syncing'], offline: ['bad', 'Offline'] };
const members = { Up: ['good', 'Up'], Unreachable: ['bad', 'Unreachable'], Removed: ['past', 'Removed'] };
const state = ([kind, text]) => h('span', { class: `state ${kind}` }, text);

function deployment(d) {
  const isRunning = d.status === 'in_progress' || d.status === 'completed';
  const nodes = `${d.ready_nodes} of ${count(Math.max(d.target_nodes, d.ready_nodes), 'node', 'nodes')}${d.failed_nodes ? `, ${d.failed_nodes} failed` : ''}`;
  return h('li', {},
    h('time', { datetime: d.created_at }, time(d.created_at)),
    h('div', {}, h('b', {}, `${d.function_id} ${d.version}`), h('small', {}, d.pop_selector ?? 'all nodes')),
    state(deploymentStates[d.status]),
    h('div', {},
      isRunning ? h('progress', { 'aria-label': `nodes that run ${d.function_id} ${d.version}`, max: Math.max(d.target_nodes, d.ready_nodes, 1), value: d.ready_nodes }) : null,
      h('small', {}, [isRunning || d.failed_nodes ? nodes : null, named(d.reason)].filter(text => text).join('; '))));
}

function node(n) {
  const failed = n.functions.filter(f => f.state === 'failed');
  return h('li', { class: n.status === 'offline' ? 'gone' : null },
    h('div', { class: 'top' }, h('b', {}, n.name), state(statuses[n.status])),
    h('div', { class: 'runs' }, ...n.functions.filter(f => f.state === 'ready').map(f => h('span', {}, `${f.function_id} `, h('b', {}, f.version)))),
    ...failed.map(f => h('small', { class: 'bad' }, `${f.function_id} ${f.version} is not running: ${f.error ?? 'no reason given'}`)),
    n.warning ? h('small', { class: 'warn' }, n.warning) : null);
}

function region(r) {
  const all = Object.values(r.nodes).reduce((sum, some) => sum + some, 0);
  const summary = Object.keys(statuses).filter(s => r.nodes[s]).map(s => `${r.nodes[s]} ${s}`).join(', ');
  return h('div', { class: 'region' },
    h('h3', {}, r.region, ' ', h('small', {}, summary)),
    h('ul', {}, ...r.shown.map(node)),
    all > r.shown.length ? h('p', { class: 'soft' }, `and ${(all - r.shown.length).toLocaleString()} more`) : null);
}

const member = m => h('li', { class: m.state === 'Unreachable' ? 'gone' : null },
  h('div', { class: 'top' }, h('b', {}, m.name), state(members[m.state] ?? ['warn', m.state])),
  h('small', {}, m.state === 'Up' ? `leads ${count(m.leads, 'partition', 'partitions')}` : m.evidence));

const figure = (name, value, kind) => h('div', {}, h('dt', {}, name), h('dd', { class: kind }, value.toLocaleString()));

function show(fleet) {
  for (const r of fleet.regions) for (const n of r.shown) names.set(n.id, n.name);
  const nodes = status => fleet.regions.reduce((sum, r) => sum + (r.nodes[status] ?? 0), 0);
  const running = new Set(fleet.deployments.filter(d => d.status === 'in_progress' || d.status === 'completed').map(d => d.function_id));
  $('#problem').textContent = fleet.problem ? `Stale data: ${fleet.problem}` : '';
  fill($('#figures'), figure('Nodes online', nodes('online') + nodes('syncing')), figure('Nodes offline', nodes('offline'), nodes('offline') ? 'bad' : null), figure('Functions', running.size), figure('Revision', fleet.revision));
  fill($('#deployments'), ...fleet.deployments.length ? fleet.deployments.map(deployment) : [h('li', { class: 'soft' }, 'Nothing is deployed yet.')]);
  fill($('#regions'), ...fleet.regions.length ? fleet.regions.map(region) : [h('p', { class: 'soft' }, 'No node has registered yet.')]);
  fill($('#control'), ...fleet.control_plane.map(member));
  live(true, `Live, served by ${fleet.seen_by}`);
}

function live(is, text) {
  $('#live').className = is ? 'on' : 'off';
  if ($('#live').textContent !== text) $('#live').textContent = text;
  document.body.classList.toggle('stale', !is);
}

/** Reads the stream with fetch, because an EventSource cannot send an API key. The request is aborted if the stream goes silent. */
async function follow() {
  const end = new AbortController();
  let late;
  const wait = () => { clearTimeout(late); late = setTimeout(() => end.abort(), silence); };
  wait();
  try {
    const key = sessionStorage.getItem('key');
    const answer = await fetch('fleet/stream', { headers: key ? { authorization: `Bearer ${key}` } : {}, signal: end.signal });
    if (answer.status === 401 || answer.status === 403) return signIn(key && 'This key is not allowed to view the fleet.');
    if (!answer.ok) return;
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let text = '', part; !(part = await reader.read()).done;) {
      wait();
      const events = (text + part.value).split('\n\n');
      text = events.pop();
      for (const event of events) show(JSON.parse(event.replace(/^data: /, '')));
    }
  } finally {
    clearTimeout(late);
  }
}

/** Waits for a key. It is kept for as long as the tab is open. */
function signIn(problem) {
  const form = $('#sign-in');
  live(false, 'Signed out');
  form.hidden = false;
  $('#sign-in-said').textContent = problem ?? '';
  return new Promise(done => form.onsubmit = event => {
    event.preventDefault();
    sessionStorage.setItem('key', $('#key').value);
    form.hidden = true;
    done();
  });
}

while (true) {
  try {
    await follow();
  } catch (error) {
    if (!(error instanceof TypeError || error.name === 'AbortError')) throw error; // No connection, or silence.
  }
  live(false, `Not live: reconnecting since ${time(Date.now())}`);
  await new Promise(done => setTimeout(done, pause));
}
