// SPDX-License-Identifier: Apache-2.0
// The data of the report, its tabs, and the filter that selects checks.
"use strict";

const byId = (id) => document.getElementById(id);
const data = JSON.parse(byId("data").textContent);
const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

function make(tag, className, text) {
  const node = document.createElement(tag);
  if (className) node.className = className;
  if (text !== undefined) node.textContent = text;
  return node;
}

function button(text, action) {
  return Object.assign(make("button", "", text), { onclick: action });
}

// The statuses with their marks, the worst first.
const MARKS = { violated: "✗", unknown: "?", blocked: "⊘", bounded: "≤", proved: "✓", dead: "†", unreachable: "–" };
const STATUSES = Object.keys(MARKS);
const causeRanks = new Map(data.causes.map((cause, rank) => [cause.name, rank]));
const severity = (check) => (check.cause ? 1 : STATUSES.indexOf(check.status));
const byUrgency = (a, b) =>
  severity(a) - severity(b) ||
  b.isOwn - a.isOwn ||
  (causeRanks.get(a.cause) ?? 0) - (causeRanks.get(b.cause) ?? 0);

// Each file gets a map from its line numbers, in ascending order, to checks, the most urgent first.
for (const file of data.files) {
  file.lines = file.text.split("\n");
  file.checks = file.checks.map(([line, start, end, ...indices]) => {
    const [status, kind, func, cause, message] = indices.map((index) => data.texts[index]);
    const [isOwn, origin] = [indices[5], data.origins[indices[6] - 1]];
    return { file, line, start, end, status, kind, func, cause, message, isOwn, origin };
  });
  file.checks.sort((a, b) => a.line - b.line || byUrgency(a, b));
  file.checksAt = Map.groupBy(file.checks, (check) => check.line);
}
const allChecks = data.files.flatMap((file) => file.checks);
const fileNamed = (name) => data.files.find((file) => file.name === name);

// File names are shown without the directory that all of them are in.
const directory = data.files
  .map((file) => file.name.slice(0, file.name.lastIndexOf("/") + 1))
  .reduce((common, other) => {
    while (!other.startsWith(common)) common = common.replace(/[^/]*\/$/, "");
    return common;
  });
const shortName = (file) => (directory === "/" ? file.name : file.name.slice(directory.length));

// The filter. Views redraw themselves on the event "filter".
const filter = { statuses: new Set(STATUSES), kind: "", cause: "", text: "" };

function isSelected(check) {
  if (!filter.statuses.has(check.status)) return false;
  if (filter.kind && check.kind !== filter.kind) return false;
  if (filter.cause && check.cause !== filter.cause) return false;
  if (!filter.text) return true;
  const texts = [check.func, shortName(check.file), check.message, check.file.lines[check.line - 1] ?? ""];
  return texts.some((text) => text.toLowerCase().includes(filter.text));
}

function addFilterControls() {
  const add = (control, update) => {
    control.oninput = (event) => {
      update(event.target);
      document.dispatchEvent(new Event("filter"));
    };
    byId("filters").append(control);
  };
  const byStatus = Map.groupBy(allChecks, (check) => check.status);
  for (const status of STATUSES.filter((status) => byStatus.has(status))) {
    const label = make("label", status);
    label.append(Object.assign(make("input"), { type: "checkbox", checked: true, name: status }));
    label.append(`${MARKS[status]} ${byStatus.get(status).length.toLocaleString("en")} ${status}`);
    add(label, (box) => filter.statuses[box.checked ? "add" : "delete"](status));
  }
  for (const member of ["kind", "cause"]) {
    const values = [...new Set(allChecks.map((check) => check[member]))].filter(Boolean).sort();
    const menu = Object.assign(make("select"), { name: member, ariaLabel: member });
    menu.append(new Option("any " + member, ""), ...values.map((value) => new Option(value)));
    if (values.length) add(menu, () => (filter[member] = menu.value));
  }
  const search = Object.assign(make("input"), { type: "search", placeholder: "function, file or text" });
  add(search, () => (filter.text = search.value.toLowerCase()));
}
if (allChecks.length) addFilterControls();

// The tabs. A section gets the event "shown" when it becomes visible.
const sections = [...document.querySelectorAll("section")];
const tabs = sections.map((section) => button(section.dataset.title, () => show(section)));
byId("tabs").append(...tabs);

function show(section) {
  sections.forEach((other, at) => {
    other.classList.toggle("on", other === section);
    tabs[at].classList.toggle("on", other === section);
  });
  byId("filters").hidden = !section.querySelector("#source, #causes");
  section.dispatchEvent(new Event("shown"));
}
show(sections[0]);
