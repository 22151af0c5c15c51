// The application nodes of the Deployment view, with their version and load.
import { $, h, LiveTable, say } from './dom.js';
import { count, counted } from './words.js';

const maxRows = 50;
const load = node => Math.max(node.cpuPercent, node.memoryPercent);
const stateOf = node => (node.impairment ? `Impaired: ${node.impairment}` : node.isDraining ? 'Draining' : 'Up');
const isolated = text => h('bdi', {}, text);

export class ApplicationNodes {
  // Names need not be unique, so rows are identified by their position.
  #rows = new LiveTable($('#application-node-rows'), node => node.row, [
    { name: 'Node', cell: node => node.name, make: isolated },
    { name: 'State', cell: stateOf, make: state => h('span', { class: `state ${state === 'Up' ? 'Up' : 'Leaving'}` }, state) },
    { name: 'Application', cell: node => node.application, make: isolated },
    { name: 'Version', cell: node => node.version, make: isolated },
    { name: 'Zone', class: 'spare', cell: node => node.zone, make: isolated },
    { name: 'Activations', class: 'number', cell: node => count(node.guests) },
    { name: 'CPU', class: 'number', cell: node => `${node.cpuPercent} %` },
    { name: 'Memory', class: 'number', cell: node => `${node.memoryPercent} %` },
  ]);

  /** Shows the nodes in their order. Of too many, it shows those with the highest CPU or memory usage. */
  show(nodes) {
    $('#application-nodes').hidden = nodes.length === 0;
    const busiest = new Set(nodes.toSorted((a, b) => load(b) - load(a)).slice(0, maxRows));
    const activations = counted(nodes.reduce((sum, node) => sum + node.guests, 0), 'activation');
    const omission = nodes.length > maxRows ? ` The table shows the ${maxRows} busiest.` : '';
    say($('#application-nodes-said'), `${activations} on ${counted(nodes.length, 'node')}.${omission}`);
    this.#rows.show(nodes.filter(node => busiest.has(node)).map((node, row) => ({ ...node, row })));
  }
}
