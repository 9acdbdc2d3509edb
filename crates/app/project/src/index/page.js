// SPDX-License-Identifier: Apache-2.0
// Sorts a table by the column whose heading is clicked, and filters the proofs.
"use strict";

function sortBy(heading) {
  const table = heading.closest("table");
  const sign = heading.getAttribute("aria-sort") === "ascending" ? -1 : 1;
  for (const other of table.tHead.rows[0].cells) other.removeAttribute("aria-sort");
  heading.setAttribute("aria-sort", sign > 0 ? "ascending" : "descending");
  const text = (row) => row.cells[heading.cellIndex].textContent;
  const order = (one, other) => text(one).localeCompare(text(other), "en", { numeric: true });
  const body = table.tBodies[0];
  body.append(...[...body.rows].sort((one, other) => sign * order(one, other)));
}

function filter(form) {
  const verdicts = [...form.querySelectorAll(":checked")].map((box) => box.value);
  const wanted = form.querySelector("[type=search]").value.toLowerCase();
  for (const row of document.querySelectorAll("#proof-table tbody tr")) {
    row.hidden = !verdicts.includes(row.className) || !row.textContent.toLowerCase().includes(wanted);
  }
}

for (const heading of document.querySelectorAll("th")) {
  heading.addEventListener("click", () => sortBy(heading));
}
const form = document.getElementById("filter");
form.addEventListener("input", () => filter(form));
form.addEventListener("submit", (event) => event.preventDefault());
// A browser may restore the state of the form when the user comes back.
window.addEventListener("pageshow", () => filter(form));
