const trailLength = 60;
const devices = new Map();
const status = document.querySelector('#status');
const table = document.querySelector('tbody');
const connection = new signalR.HubConnectionBuilder().withUrl('locationHub').build();

// One unit of the map is 10 meters, and its origin is at 37.82° N, 122.53° W.
const project = ({ latitude, longitude }) => [(longitude + 122.53) * 8790, (37.82 - latitude) * 11120];

function addDevice(id) {
  const shape = document.querySelector('template').content.querySelector('.device').cloneNode(true);
  shape.querySelector('text').textContent = id;
  document.querySelector('#devices').append(shape);
  const row = table.insertRow([...devices.keys()].filter(other => other < id).length);
  devices.set(id, { shape, row, trail: [], time: 0 });
  showLive();
  return devices.get(id);
}

function show(report) {
  const device = devices.get(report.deviceId) ?? addDevice(report.deviceId);
  const time = Date.parse(report.timestamp);
  if (time < device.time) return; // One-way calls can overtake each other.
  const [x, y] = project(report);
  device.time = time;
  device.trail = [...device.trail.slice(-trailLength), `${x},${y}`];
  device.shape.querySelector('polyline').setAttribute('points', device.trail.join(' '));
  device.shape.querySelector('.marker').style.translate = `${x}px ${y}px`;
  const cells = [report.deviceId, report.latitude.toFixed(4), report.longitude.toFixed(4), Math.round(report.velocity * 3.6)];
  cells.forEach((text, column) => (device.row.cells[column] ?? device.row.insertCell()).textContent = text);
}

function showLive() {
  status.textContent = `Live, with ${devices.size} ${devices.size === 1 ? 'device' : 'devices'}`;
}

function connect() {
  connection.start().then(showLive, reconnect);
}

function reconnect() {
  status.textContent = 'Disconnected. Reconnecting…';
  for (const device of devices.values()) device.trail = [];
  setTimeout(connect, 1000);
}

connection.on('locationUpdates', batch => batch.messages.forEach(show));
connection.onclose(reconnect);
connect();
