// SPDX-License-Identifier: Apache-2.0
// Shows one file with its checks. A chunk of lines is plain text until it comes into view.

const CHUNK = 200;
const viewer = {
  file: null,
  chunks: [],
  // The selected line, the line of the current step of the trace, and the values at lines.
  found: 0,
  step: null,
  values: new Map(),
};
const keyOf = (fileName, line) => `${fileName}:${line}`;
const tracesAt = Map.groupBy(data.traces, (it) => keyOf(it.file, it.line));
const invariantsAt = Map.groupBy(data.invariants, (it) => keyOf(it.file, it.line));

// Syntax highlighting: comments, literals, keywords and directives, and all other tokens.
const KEYWORDS = "auto break case char const continue default do double else enum extern float for goto if inline " +
  "int long register restrict return short signed sizeof static struct switch typedef union unsigned void volatile while _Bool";
const TOKEN = new RegExp([
  /(\/\/.*|\/\*[^]*?\*\/)/.source,
  /("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\d[\w.]*)/.source,
  "(#\\s*\\w+|(?:" + KEYWORDS.replaceAll(" ", "|") + ")\\b)",
  /\w+|[^]/.source,
].join("|"), "gu");
function tokenLines(text) {
  const all = [[]];
  for (const [token, comment, literal, keyword] of text.matchAll(TOKEN)) {
    const style = comment ? "comment" : literal ? "literal" : keyword ? "keyword" : "";
    token.split("\n").forEach((part, at) => {
      if (at) all.push([]);
      if (part) all.at(-1).push([part, style]);
    });
  }
  return all;
}

// The indices of the chunks that begin within a comment.
function commentedChunks(file) {
  const found = new Set();
  let [line, offset] = [0, 0];
  for (const match of file.text.matchAll(/\/\/.*|\/\*[^]*?\*\/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g)) {
    while (offset < match.index + match[0].length) {
      if (offset > match.index && line % CHUNK === 0) found.add(line / CHUNK);
      offset += file.lines[line++].length + 1;
    }
  }
  return found;
}

const encoder = new TextEncoder();

function drawLine(number, tokens) {
  const key = keyOf(viewer.file.name, number);
  const checks = (viewer.file.checksAt.get(number) ?? []).filter(isSelected);
  const worst = checks[0];
  const line = make("div", "line " + (worst?.status ?? ""));
  line.classList.toggle("found", number === viewer.found);
  line.classList.toggle("on", key === viewer.step);
  line.onclick = () => getSelection().isCollapsed && select(number);
  line.append(make("span", "no", number), make("span", "mark", MARKS[worst?.status] ?? ""));
  // The ranges of checks are in bytes.
  let offset = 0;
  for (const [text, style] of tokens) {
    const check = checks.find((check) => check.start <= offset && offset < check.end);
    const node = check || style ? make("span", style + (check ? " checked " + check.status : ""), text) : text;
    if (check) node.title = check.message;
    line.append(node);
    if (worst) offset += encoder.encode(text).length;
  }
  line.normalize();
  for (const check of checks.filter((check) => check.status === "violated")) {
    line.append(make("span", "remark", check.message));
  }
  if (viewer.values.has(key)) line.append(make("span", "value", viewer.values.get(key)));
  for (const it of invariantsAt.get(key) ?? []) line.append(make("span", "invariant", "invariant: " + it.text));
  return line;
}

const chunkLines = (index) => viewer.file.lines.slice(index * CHUNK, (index + 1) * CHUNK);

function drawChunk(index) {
  // A comment may reach beyond either end of the chunk.
  const opening = viewer.file.commented.has(index) ? "/*" : "";
  const lines = tokenLines([opening, ...chunkLines(index), "*/"].join("\n")).slice(1, -1);
  viewer.chunks[index].className = "chunk drawn";
  viewer.chunks[index].replaceChildren(...lines.map((tokens, at) => drawLine(index * CHUNK + at + 1, tokens)));
}

function clearChunk(index) {
  viewer.chunks[index].className = "chunk";
  viewer.chunks[index].textContent = chunkLines(index).join("\n");
}

function redrawSource() {
  viewer.chunks.forEach((chunk, index) => chunk.classList.contains("drawn") && drawChunk(index));
  drawSelection();
}
document.addEventListener("filter", redrawSource);

const chunkObserver = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) {
    const index = viewer.chunks.indexOf(target);
    if (index < 0 || isIntersecting === target.classList.contains("drawn")) continue;
    (isIntersecting ? drawChunk : clearChunk)(index);
  }
}, { root: byId("source"), rootMargin: "500px" });

function openFile(file) {
  if (viewer.file === file) return;
  file.commented ??= commentedChunks(file);
  chunkObserver.disconnect();
  const chunks = Array.from({ length: Math.ceil(file.lines.length / CHUNK) }, () => make("div"));
  Object.assign(viewer, { file, chunks, found: 0 });
  chunks.forEach((chunk, index) => {
    chunk.style.setProperty("--lines", chunkLines(index).length);
    clearChunk(index);
    chunkObserver.observe(chunk);
  });
  byId("source").replaceChildren(...chunks);
  byId("source").scrollTo(0, 0);
  drawChunk(0);
  drawSelection();
  document.dispatchEvent(new Event("file"));
}

// Shows a line in the middle of the source pane.
function reveal(file, line) {
  show(sections[0]);
  openFile(file);
  const index = Math.floor((line - 1) / CHUNK);
  if (!viewer.chunks[index]) return;
  drawChunk(index);
  viewer.chunks[index].children[(line - 1) % CHUNK]?.scrollIntoView({ block: "center" });
  byId("source").scrollLeft = 0;
}

function select(line) {
  viewer.found = line;
  redrawSource();
}

function goTo(file, line) {
  reveal(file, line);
  select(line);
}

// Goes to the next or previous line, in any file, that has a selected violated or open check.
function goToNeighbour(direction) {
  const order = (file, line) => data.files.indexOf(file) - data.files.indexOf(viewer.file) || line - viewer.found;
  const wanted = allChecks.filter((check) => severity(check) <= 1 && isSelected(check));
  if (direction < 0) wanted.reverse();
  const next = wanted.find((check) => order(check.file, check.line) * direction > 0) ?? wanted[0];
  if (next) goTo(next.file, next.line);
}

function describe(check) {
  const row = make("div", "check " + check.status);
  const operation = encoder.encode(check.file.lines[check.line - 1] ?? "").slice(check.start, check.end);
  row.append(make("span", "mark", MARKS[check.status]), make("code", "", new TextDecoder().decode(operation)));
  row.append(" " + check.message);
  return row;
}

const placeName = (name, line) => `${fileNamed(name) ? shortName(fileNamed(name)) : name}:${line}`;

// A link to a line, or plain text if the report lacks the file.
function link(name, line) {
  if (!fileNamed(name)) return placeName(name, line);
  const onclick = (event) => {
    event.preventDefault();
    event.stopPropagation();
    goTo(fileNamed(name), line);
  };
  return Object.assign(make("a", "", placeName(name, line)), { href: "#", onclick });
}

// A row for each operation at which the analysis has lost what the open checks of a line need.
function describeOrigins(checks) {
  const origins = new Set(checks.map((check) => check.origin).filter(Boolean));
  return [...origins].map(([name, line, text]) => {
    const row = make("div", "origin", "Origin: ");
    row.append(link(name, line), " ", make("code", "", text));
    return row;
  });
}

// The pane below the source: the checks of the selected line, and the next step.
function drawSelection() {
  const checks = (viewer.file.checksAt.get(viewer.found) ?? []).filter(isSelected);
  const bar = make("div", "bar");
  if (allChecks.some((check) => severity(check) <= 1)) {
    bar.append(button("Previous to review (k)", () => goToNeighbour(-1)));
    bar.append(button("Next to review (j)", () => goToNeighbour(1)));
  }
  const place = viewer.found ? ":" + viewer.found : "";
  bar.append(make("b", "", viewer.file.name + place), checks.length ? " in " + checks[0].func : "");
  for (const trace of tracesAt.get(keyOf(viewer.file.name, viewer.found)) ?? []) {
    bar.append(" ", button(`Steps: ${trace.title}`, () => showTrace(trace)));
  }
  const cause = data.causes[causeRanks.get(checks.find((check) => check.cause)?.cause)];
  const advice = cause ? [make("p", "next", "Next: " + cause.next_step)] : [];
  const rows = (check) => [describe(check), ...describeOrigins([check])];
  const unproved = checks.filter((check) => severity(check) <= 1).flatMap(rows);
  const proved = checks.filter((check) => severity(check) > 1).map(describe);
  byId("selection").replaceChildren(bar, ...unproved, ...advice, ...proved);
}

document.addEventListener("keydown", (event) => {
  const direction = { j: 1, k: -1 }[event.key];
  if (direction && !event.target.matches?.("input, select")) goToNeighbour(direction);
});
