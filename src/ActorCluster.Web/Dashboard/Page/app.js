import { Access } from './access.js';
import { Backup } from './backup.js';
import { Cluster } from './cluster.js';
import { DeadLetters } from './dead-letters.js';
import { Deployment } from './deployment.js';
import { $, fill, h, say } from './dom.js';
import { Grain } from './grain.js';
import { Grains } from './grains.js';
import { Groups } from './groups.js';
import { Keys } from './keys.js';
import { linkTo, Overview } from './overview.js';
import { problemsOf } from './problems.js';
import { Search } from './search.js';
import { signedIn } from './session.js';
import { follow } from './stream.js';
import { Tables } from './tables.js';
import { Topics } from './topics.js';
import { beginVisit } from './visit.js';
import { day } from './words.js';
import { Workflow } from './workflow.js';
import { Workflows } from './workflows.js';

const cluster = new Cluster();
const views = {
  overview: new Overview(), groups: new Groups(), grains: new Grains(), 'dead-letters': new DeadLetters(), keys: new Keys(), tables: new Tables(),
  access: new Access(), search: new Search(), grain: new Grain(), deployment: new Deployment(), topics: new Topics(),
  workflows: new Workflows(), workflow: new Workflow(), backup: new Backup(),
};
const tabs = { grain: 'grains', workflow: 'workflows' };
let view;
let isLive = false;

function enter() {
  const isAnchor = location.hash && !location.hash.startsWith('#/');
  if (isAnchor && view) return; // An anchor such as #main keeps the current view, if there is one.
  const [name, query] = isAnchor ? [] : location.hash.slice(2).split(/\?(.*)/);
  const before = view;
  view = Object.hasOwn(views, name) ? name : 'overview';
  for (const element of document.querySelectorAll('.view')) element.hidden = element.id !== view;
  for (const link of document.querySelectorAll('nav a')) {
    if (link.dataset.view === (tabs[view] ?? view)) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  if (before && (before !== view || view !== 'search')) { // A new search keeps the focus in its form.
    $('#main').focus({ preventScroll: true });
    scrollTo(0, 0);
  }
  beginVisit();
  views[before]?.leave?.();
  views[view].enter?.(new URLSearchParams(query));
  show();
}

function show() {
  if (!cluster.time || document.hidden) return;
  const problems = problemsOf(cluster);
  if (!isLive) problems.unshift(['bad', `No updates from this node since ${day(cluster.time)}. The data below is stale.`, cluster.currentMembers.filter(m => m.id !== cluster.about?.self && m.state === 'Up').map(m => [m.http, m.name])]);
  fill($('#problems'), problems, all => all.map(([level, text, others = []]) =>
    h('p', { class: level }, text, ...others.length > 0 ? [' Open the dashboard on ', ...others.slice(0, 5).flatMap(([http, name], i) => [i > 0 ? ', ' : '', linkTo(http, name)]), '.'] : [])));
  document.body.classList.toggle('stale', !isLive);
  if (!cluster.about) return;
  const { node, id } = cluster.about;
  document.title = `${problems.length > 0 ? `(${problems.length}) ` : ''}${node} – ActorCluster`;
  say($('#seen-from'), `served by ${node}`);
  $('#seen-from').title = `Cluster ${id}`;
  views[view].show?.(cluster);
}

function live(now) {
  isLive = now;
  $('#live').className = now ? 'on' : 'off';
  say($('#live'), now ? 'Live' : 'Reconnecting …');
}

addEventListener('hashchange', enter);
document.addEventListener('visibilitychange', show);
await signedIn();
enter();
follow(
  update => {
    cluster.take(update);
    live(true);
    show();
  },
  () => {
    live(false);
    show();
  });
