// SPDX-License-Identifier: Apache-2.0
// Lays a graph out in layers (Sugiyama, Tagawa and Toda, 1981), with one sweep of the barycentre method. An edge that
// does not lead to the next layer runs in a lane beside the layers that it passes.

const GAP = { block: 24, layer: 40, lane: 10 };

// Gives each of the boxes, which have a width and a height, its x and y. An edge is [from, to, isDashed], and leads
// forwards if it is not dashed and from < to. Returns the points of each edge, and the extent of the drawing.
function layOut(boxes, edges) {
  const layers = placeInLayers(boxes, edges.filter(([from, to, isDashed]) => from < to && !isDashed));
  const detours = edges.filter(([from, to, isDashed]) => isDashed || boxes[to].layer !== boxes[from].layer + 1);
  const lanes = assignLanes(boxes, layers, detours);
  const routes = edges.map((edge) => {
    const [source, target, lane] = [boxes[edge[0]], boxes[edge[1]], lanes.get(edge)];
    const start = [source.x + source.width / 2, source.y + source.height];
    const end = [target.x + target.width / 2, target.y];
    const below = layers[source.layer].bottom;
    if (!lane) return [start, [start[0], below], end];
    const [out, back] = [below + lane.offset, target.y - lane.offset - 6];
    return [start, [start[0], out], [lane.x, out], [lane.x, back], [end[0], back], end];
  });
  const left = layers.reduce((least, layer) => Math.min(least, layer.left), 0) - GAP.block;
  const right = layers.reduce((most, layer) => Math.max(most, layer.right), 0) + GAP.block;
  return { routes, left, width: right - left, height: (layers.at(-1)?.bottom ?? 0) + GAP.layer };
}

// Puts each box below its predecessors and near their middle. The edges are sorted by their sources.
function placeInLayers(boxes, edges) {
  for (const box of boxes) Object.assign(box, { layer: 0, sources: [] });
  for (const [from, to] of edges) {
    boxes[to].layer = Math.max(boxes[to].layer, boxes[from].layer + 1);
    boxes[to].sources.push(boxes[from]);
  }
  const mean = (items, valueOf) => items.reduce((sum, item) => sum + valueOf(item), 0) / (items.length || 1);
  const rows = Map.groupBy(boxes, (box) => box.layer);
  const layers = [];
  while (layers.length < rows.size) {
    const [row, top] = [rows.get(layers.length), (layers.at(-1)?.bottom ?? 0) + GAP.layer];
    for (const box of row) box.wanted = mean(box.sources, (it) => it.x + it.width / 2) - box.width / 2;
    row.sort((a, b) => a.wanted + a.width / 2 - (b.wanted + b.width / 2));
    let free = -Infinity;
    for (const box of row) {
      box.x = Math.max(box.wanted, free);
      free = box.x + box.width + GAP.block;
    }
    const shift = mean(row, (box) => box.x - box.wanted);
    for (const box of row) Object.assign(box, { x: box.x - shift, y: top });
    const bottom = top + row.reduce((most, box) => Math.max(most, box.height), 0);
    layers.push({ left: row[0].x, right: free - GAP.block - shift, bottom });
  }
  return layers;
}

// Maps each edge to a lane, and widens the layers by them. Edges with one target and direction share a lane: on the
// right if they lead down, and otherwise on the left. Short lanes lie inside long ones.
function assignLanes(boxes, layers, edges) {
  const leadsDown = ([from, to]) => boxes[from].layer < boxes[to].layer;
  const groups = [...Map.groupBy(edges, (edge) => 2 * edge[1] + leadsDown(edge)).values()].map((members) => {
    const [isDown, target] = [leadsDown(members[0]), boxes[members[0][1]].layer];
    const furthest = members.reduce((far, [from]) => Math[isDown ? "min" : "max"](far, boxes[from].layer), target);
    return { members, isDown, passed: isDown ? layers.slice(furthest + 1, target) : layers.slice(target, furthest + 1) };
  });
  const lanes = new Map();
  groups.sort((a, b) => a.passed.length - b.passed.length).forEach(({ members, isDown, passed }, number) => {
    const [side, sign] = isDown ? ["right", 1] : ["left", -1];
    const x = sign * (passed.reduce((most, layer) => Math.max(most, sign * layer[side]), 0) + GAP.lane);
    for (const layer of passed) layer[side] = x;
    for (const edge of members) lanes.set(edge, { x, offset: 5 + (number % 3) * 4 });
  });
  return lanes;
}
