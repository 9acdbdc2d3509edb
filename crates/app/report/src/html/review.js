// SPDX-License-Identifier: Apache-2.0
// The list of files and functions, and the open lines by cause. Both count the selected checks.

// How many rows are added to a list at once, and how many functions are listed at first.
const PAGE = 50;
const FIRST_FUNCTIONS = 12;

// The checks of each line, from checks of one file.
const linesOf = (checks) => [...Map.groupBy(checks, (check) => check.line).values()];

function countLines(checks) {
  const lines = linesOf(checks);
  const having = (test) => lines.filter((line) => line.some(test)).length;
  const live = having((check) => !["dead", "unreachable"].includes(check.status));
  return {
    violated: having((check) => check.status === "violated"),
    unknown: having((check) => check.cause),
    proved: live - having((check) => severity(check) <= 1),
    dead: lines.length - live,
  };
}

// Appends the first rows of a list, and a button for further ones.
function appendPaged(parent, items, drawItem, first = PAGE) {
  parent.append(...items.slice(0, first).map(drawItem));
  if (items.length <= first) return;
  const more = button(`${(items.length - first).toLocaleString("en")} more`, () => {
    more.remove();
    appendPaged(parent, items.slice(first), drawItem);
  });
  parent.append(more);
}

// A row with numbers of lines. A click leads to the first of the most urgent checks.
function countsRow(className, name, file, checks, counts) {
  const row = make("div", "row " + className);
  row.append(Object.assign(make("span", "name", name), { title: name }));
  const meter = make("span", "meter");
  for (const [status, number] of Object.entries(counts)) {
    row.append(make("span", "count " + status, number || ""));
    meter.appendChild(make("span", status)).style.flexGrow = number;
  }
  row.append(meter);
  row.onclick = () => {
    const first = checks.reduce((a, b) => (severity(b) < severity(a) ? b : a), checks[0]);
    first ? goTo(file, first.line) : openFile(file);
  };
  return row;
}

function drawFunctions(file, checks) {
  const functions = [...Map.groupBy(checks, (check) => check.func)]
    .map(([name, checks]) => ({ name, checks, counts: countLines(checks) }))
    .sort((a, b) => b.counts.violated - a.counts.violated || b.counts.unknown - a.counts.unknown);
  const list = make("div", "functions");
  appendPaged(list, functions, (it) => countsRow("function", it.name, file, it.checks, it.counts), FIRST_FUNCTIONS);
  return list;
}

function drawFiles() {
  const head = make("div", "row head");
  head.append(make("span", "name", "Lines"));
  for (const [status, title] of [["violated", "violated"], ["unknown", "open"], ["proved", "proved"], ["dead", "dead"]]) {
    head.append(make("span", "count " + status, title));
  }
  head.append(make("span", "meter"));
  const rows = data.files.flatMap((file) => {
    const checks = file.checks.filter(isSelected);
    const isOpen = file === viewer.file;
    const row = countsRow(isOpen ? "file on" : "file", shortName(file), file, checks, countLines(checks));
    return isOpen ? [row, drawFunctions(file, checks)] : [row];
  });
  byId("files").replaceChildren(head, ...rows);
}

function openLine(checks) {
  const { file, line, func } = checks[0];
  const row = make("div", "open-line");
  const more = checks.length > 1 ? ` (${count(checks.length, "open check")})` : "";
  row.append(make("span", "place", `${shortName(file)}:${line} in ${func}${more}`), describe(checks[0]));
  row.append(...describeOrigins(checks));
  row.onclick = () => goTo(file, line);
  return row;
}

function drawCauses() {
  const isOpen = (check) => check.cause && isSelected(check);
  const lines = data.files.flatMap((file) => linesOf(file.checks.filter(isOpen)));
  const byCause = Map.groupBy(lines, (checks) => checks[0].cause);
  const groups = data.causes.filter((cause) => byCause.has(cause.name)).map((cause) => {
    const own = byCause.get(cause.name);
    const group = Object.assign(make("details", "cause"), { open: byCause.size === 1 });
    const summary = make("summary");
    summary.append(make("b", "", `${count(own.length, "open line")}: ${cause.title}`));
    summary.append(make("p", "next", "Next: " + cause.next_step));
    group.append(summary);
    appendPaged(group, own, openLine);
    return group;
  });
  byId("causes").replaceChildren(...(groups.length ? groups : ["No open line passes the filter."]));
}

document.addEventListener("file", drawFiles);
document.addEventListener("filter", drawFiles);
if (byId("causes")) {
  drawCauses();
  document.addEventListener("filter", drawCauses);
}
openFile(data.files[0]);
if (!data.traces.length) goToNeighbour(1);
