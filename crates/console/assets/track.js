// Draws a GPS track in the Web Mercator projection, over the tiles of the agency if it has any.

const [WIDTH, HEIGHT, MARGIN, TILE, ZOOM_MAX] = [352, 224, 24, 256, 18];
const EQUATOR_METERS = 40_075_017;

// `points` are latitude and longitude in units of 10^-7 degrees.
export function drawTrack(figure, points) {
  if (points.length === 0) return;
  const svg = figure.querySelector('svg');
  const add = (name, attributes) => {
    const child = svg.appendChild(document.createElementNS(svg.namespaceURI, name));
    for (const [key, value] of Object.entries(attributes)) child.setAttribute(key, value);
    return child;
  };
  const radians = (latitude) => Math.min(Math.max(latitude / 1e7, -85), 85) * Math.PI / 180;
  // From 0 to 1.
  const xs = points.map(([, longitude]) => longitude / 360e7 + 0.5);
  const ys = points.map(([latitude]) => 0.5 - Math.asinh(Math.tan(radians(latitude))) / (2 * Math.PI));
  const [[west, east], [north, south]] = [xs, ys].map((all) =>
    [all.reduce((a, b) => Math.min(a, b)), all.reduce((a, b) => Math.max(a, b))]);
  const fitting = Math.min((WIDTH - 2 * MARGIN) / (east - west), (HEIGHT - 2 * MARGIN) / (south - north));
  const zoom = Math.max(0, Math.min(ZOOM_MAX, Math.floor(Math.log2(fitting / TILE))));
  const scale = TILE * 2 ** zoom;
  const [left, top] = [((west + east) * scale - WIDTH) / 2, ((north + south) * scale - HEIGHT) / 2];

  const { tiles } = figure.dataset;
  for (let x = Math.floor(left / TILE); tiles && x * TILE < left + WIDTH; x++) {
    for (let y = Math.floor(top / TILE); y * TILE < top + HEIGHT; y++) {
      const href = tiles.replace('{z}', zoom).replace('{x}', x).replace('{y}', y);
      const tile = add('image', { href, x: x * TILE - left, y: y * TILE - top, width: TILE, height: TILE });
      tile.addEventListener('error', () => tile.remove());
    }
  }
  const pixels = xs.map((x, at) => [x * scale - left, ys[at] * scale - top]);
  add('polyline', { points: pixels.join(' ') });
  for (const [name, [cx, cy]] of [['start', pixels[0]], ['end', pixels.at(-1)]]) {
    add('circle', { class: name, cx, cy, r: 5 });
  }
  const metersPerPixel = EQUATOR_METERS * Math.cos(radians(points[0][0])) / scale;
  const meters = 10 ** Math.floor(Math.log10(160 * metersPerPixel));
  add('path', { d: `M8 ${HEIGHT - 12} v4 h${meters / metersPerPixel} v-4` });
  add('text', { x: 8, y: HEIGHT - 18 }).textContent = meters < 1000 ? `${meters} m` : `${meters / 1000} km`;
  figure.hidden = false;
}
