// SPDX-License-Identifier: Apache-2.0
// Draws a graph when it comes into view, and lets it be panned and zoomed.

const ROW = 18;
const [MAX_ROWS, MAX_COLUMNS] = [6, 48];

function shape(tag, attributes, ...children) {
  const node = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

// The box of a block, with the lines that it shows.
function boxOf(block) {
  const rows = block.lines.slice(0, MAX_ROWS).map((it) => (it.length > MAX_COLUMNS ? it.slice(0, MAX_COLUMNS) + "…" : it));
  if (block.lines.length > MAX_ROWS) rows.push(`… ${block.lines.length - MAX_ROWS} more`);
  return { block, rows, width: Math.max(...rows.map((it) => it.length)) * 7.5 + 16, height: rows.length * ROW + 8 };
}

// Appends the drawing of a graph to its parent.
function draw(parent, graph) {
  const boxes = graph.blocks.map(boxOf);
  const { routes, left, width, height } = layOut(boxes, graph.edges);
  const svg = shape("svg", { viewBox: `${left} 0 ${width} ${height}`, width, height });
  graph.edges.forEach(([from, to, isDashed], at) => {
    svg.append(shape("path", { class: isDashed ? "cover" : to <= from ? "back" : "flow", d: "M" + routes[at].join("L") }));
  });
  for (const { block, rows, x, y, width, height } of boxes) {
    const texts = rows.map((row, at) => shape("text", { x: x + 8, y: y + at * ROW + 17 }, row));
    const frame = shape("rect", { x, y, width, height, rx: 4 });
    svg.append(shape("g", { class: block.marked ? "block marked" : "block" }, shape("title", {}, block.lines.join("\n")), frame, ...texts));
  }
  const omitted = graph.omitted ? `${count(graph.omitted, "further node")} not drawn. ` : "";
  const help = "Drag to move, Ctrl and the wheel or the buttons to zoom; a click leads to the source.";
  const box = make("div", "graph");
  box.append(svg);
  parent.append(make("p", "about", `${count(boxes.length, "block")} without branches. ${omitted}${help}`), box);
  addControls(box, svg, [width, height], parent.dataset.file);
  // A wide graph begins with its first block in the middle.
  if (boxes.length) box.scrollLeft = boxes[0].x + boxes[0].width / 2 - left - box.clientWidth / 2;
}

// Drag to pan; buttons or Ctrl+wheel zoom around the pointer. A click on a block jumps to its line in the source.
function addControls(box, svg, [width, height], fileName) {
  let scale = 1;
  const zoom = (to, x, y) => {
    const old = scale;
    scale = Math.min(4, Math.max(0.05, to));
    svg.setAttribute("width", width * scale);
    svg.setAttribute("height", height * scale);
    box.scrollLeft = (box.scrollLeft + x) * scale / old - x;
    box.scrollTop = (box.scrollTop + y) * scale / old - y;
  };
  box.addEventListener("wheel", (event) => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    const frame = box.getBoundingClientRect();
    zoom(scale * (event.deltaY < 0 ? 1.15 : 1 / 1.15), event.clientX - frame.left, event.clientY - frame.top);
  }, { passive: false });
  const bar = make("div", "bar");
  bar.append(
    button("+", () => zoom(scale * 1.3, box.clientWidth / 2, box.clientHeight / 2)),
    button("−", () => zoom(scale / 1.3, box.clientWidth / 2, box.clientHeight / 2)),
    button("Width", () => zoom(box.clientWidth / width, 0, 0)),
    button("1:1", () => zoom(1, 0, 0)),
  );
  box.before(bar);
  let drag = null;
  let moved = false;
  box.addEventListener("pointerdown", (event) => {
    drag = [event.clientX + box.scrollLeft, event.clientY + box.scrollTop];
    moved = false;
  });
  box.addEventListener("pointermove", (event) => {
    if (!drag) return;
    const [x, y] = [drag[0] - event.clientX, drag[1] - event.clientY];
    moved = moved || Math.abs(x - box.scrollLeft) + Math.abs(y - box.scrollTop) > 4;
    [box.scrollLeft, box.scrollTop] = [x, y];
  });
  for (const end of ["pointerup", "pointerleave"]) box.addEventListener(end, () => (drag = null));
  box.addEventListener("click", (event) => {
    const block = event.target.closest(".block");
    const at = block && !moved && /(?:(\S+):(\d+):\d+| line (\d+))/.exec(block.querySelector("title").textContent);
    if (!at) return;
    const named = (file) => ("/" + file.name).endsWith("/" + at[1]);
    const file = at[1] ? data.files.find(named) : fileNamed(fileName);
    if (file) goTo(file, Number(at[2] || at[3]));
  });
}

// Draws the graphs of a section that are open and not yet drawn.
function drawVisible(section) {
  for (const part of section.querySelectorAll("div[data-graph]:empty, details[data-graph][open]")) {
    if (!part.querySelector(".graph")) draw(part, data.graphs[part.dataset.graph]);
  }
}
for (const section of sections) {
  section.addEventListener("shown", () => drawVisible(section));
  section.addEventListener("toggle", () => section.classList.contains("on") && drawVisible(section), true);
}
