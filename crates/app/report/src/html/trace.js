// SPDX-License-Identifier: Apache-2.0
// The menu of violations, and the panel that steps through the trace of the chosen one.

const stepper = { panel: byId("steps"), menu: make("select"), steps: [], rows: [], current: 0 };
const valuesOf = (step) => step.values.map(([name, value]) => `${name} = ${value}`).join(", ");

function goToStep(to) {
  const { steps, rows } = stepper;
  if (to < 0 || to >= rows.length) return;
  rows[stepper.current].classList.remove("on");
  stepper.current = to;
  rows[to].classList.add("on");
  rows[to].scrollIntoView({ block: "nearest" });
  const past = steps.slice(0, to + 1).filter((step) => step.values.length);
  viewer.values = new Map(past.map((step) => [keyOf(step.file, step.line), valuesOf(step)]));
  const { file, line } = steps[to];
  viewer.step = keyOf(file, line);
  if (fileNamed(file)) goTo(fileNamed(file), line);
  else redrawSource();
}

// Goes to the next or previous step that is not hidden.
function moveStep(by) {
  const { steps, panel } = stepper;
  let to = stepper.current + by;
  while (to > 0 && to < steps.length - 1 && panel.classList.contains("only") && !steps[to].matters) to += by;
  goToStep(to);
}

function stepRow(step, at) {
  const row = make("div", "step" + (step.matters ? "" : " minor"));
  if (step.line) row.append(make("span", "place", placeName(step.file, step.line) + " "));
  row.append(step.text + (step.values.length ? `  (${valuesOf(step)})` : ""));
  return Object.assign(row, { title: step.function, onclick: () => goToStep(at) });
}

function relatedRow([file, line, role]) {
  const row = make("div", "related");
  row.append(link(file, line), " " + role);
  return row;
}

function showTrace(trace) {
  const { panel, menu } = stepper;
  const rows = trace.steps.map(stepRow);
  Object.assign(stepper, { steps: trace.steps, rows, current: 0 });
  menu.selectedIndex = data.traces.indexOf(trace);
  const bar = make("div", "bar");
  bar.append(
    button("Start", () => goToStep(0)),
    button("Back", () => moveStep(-1)),
    button("Next", () => moveStep(1)),
    button("End", () => goToStep(rows.length - 1)),
  );
  if (trace.steps.some((step) => !step.matters)) {
    bar.append(button("All steps / those that matter", () => panel.classList.toggle("only")));
  }
  panel.replaceChildren(bar, make("h2", "", trace.heading), ...rows, make("p", trace.status, trace.message));
  if (trace.related.length) panel.append(make("h2", "", "Related places"), ...trace.related.map(relatedRow));
  panel.append(...trace.notes.map((note) => make("pre", "", note)));
  panel.scrollTop = panel.scrollHeight;
  goToStep(rows.length - 1);
}

function addTraces() {
  const { panel, menu } = stepper;
  const counts = [...Map.groupBy(data.traces, (trace) => trace.status)].map(([status, traces]) => {
    const all = count(traces.length, status === "violated" ? "violation" : "possible violation");
    const causes = traces.filter((trace) => !trace.cause).length;
    return causes < traces.length ? `${all} with ${count(causes, "cause")}` : all;
  });
  let number = 0;
  for (const { file, line, title, cause } of data.traces) {
    const place = placeName(file, line);
    menu.append(new Option(cause ? `\u2003↳ ${place}: ${cause}` : `${++number}. ${place}: ${title}`));
  }
  menu.ariaLabel = "violation";
  menu.onchange = () => showTrace(data.traces[menu.selectedIndex]);
  byId("violations").append(make("b", "", counts.join(", ")), menu);
  panel.classList.add("only");
  document.addEventListener("keydown", (event) => {
    const by = { ArrowRight: 1, n: 1, ArrowLeft: -1, p: -1 }[event.key];
    if (by && !event.target.matches?.("input, select")) moveStep(by);
  });
  showTrace(data.traces[0]);
}
if (data.traces.length) addTraces();
