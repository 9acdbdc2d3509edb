// SPDX-License-Identifier: Apache-2.0
// Steps through the error trace.

function addTrace(panel) {
  const valuesOf = (step) => step.values.map(([name, value]) => `${name} = ${value}`).join(", ");
  const rows = data.steps.map((step, at) => {
    const place = step.line ? step.line + ": " : "";
    const values = step.values.length ? `  (${valuesOf(step)})` : "";
    const row = make("div", "step" + (step.matters ? "" : " minor"), place + step.text + values);
    return Object.assign(row, { title: step.function, onclick: () => go(at) });
  });
  let current = 0;

  function go(to) {
    if (to < 0 || to >= rows.length) return;
    rows[current].classList.remove("on");
    current = to;
    rows[to].classList.add("on");
    rows[to].scrollIntoView({ block: "nearest" });
    const past = data.steps.slice(0, to + 1).filter((step) => step.values.length);
    viewer.values = new Map(past.map((step) => [keyOf(step.file, step.line), valuesOf(step)]));
    const { file, line } = data.steps[to];
    viewer.step = keyOf(file, line);
    if (fileNamed(file)) reveal(fileNamed(file), line);
    redrawSource();
  }

  function move(by) {
    let to = current + by;
    while (to > 0 && to < rows.length - 1 && panel.classList.contains("only") && !data.steps[to].matters) to += by;
    go(to);
  }

  const bar = make("div", "bar");
  bar.append(
    button("Start", () => go(0)),
    button("Back", () => move(-1)),
    button("Next", () => move(1)),
    button("End", () => go(rows.length - 1)),
    button("All steps / those that matter", () => panel.classList.toggle("only")),
  );
  panel.append(bar, ...rows);
  panel.classList.add("only");
  document.addEventListener("keydown", (event) => {
    const by = { ArrowRight: 1, n: 1, ArrowLeft: -1, p: -1 }[event.key];
    if (by && !event.target.matches?.("input, select")) move(by);
  });
  go(rows.length - 1);
}
if (data.steps.length) addTrace(byId("steps"));
