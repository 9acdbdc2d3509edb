// SPDX-License-Identifier: Apache-2.0
//! The page `index.html`: a summary, the proofs with their findings and assumptions, and the coverage.

use std::collections::BTreeMap;
use std::path::PathBuf;

use itertools::Itertools;
use report::lcov::FileCoverage;

use crate::acceptance::Acceptance;
use crate::file::Proof;
use crate::outcome::{Outcome, Verdict};
use crate::reports::{HEADINGS, MAX_WRITTEN_FINDINGS, caveats, cells, escape, messages, warnings};

/// What precedes a report from the cache whose files have been edited since.
const OLDER_REPORT: &str = "<p><b>This report shows the files as they were when the proof ran. \
    The code that it reaches is the same now, but may have moved; results.sarif has its places.</b></p>";

/// The most ranges of unreached lines that are listed for a file.
const MAX_RANGES: usize = 12;

pub(crate) fn file_of_proof(proof: &Proof) -> String {
    format!("proof-{}.html", proof.name)
}

/// The name and the text of the page of a proof, which links to its row in the index.
pub(crate) fn page_of_proof(outcome: &Outcome<'_>) -> Option<(String, String)> {
    let (output, name) = (outcome.output.as_ref().ok()?, &outcome.proof.name);
    let notice = if output.is_report_older { OLDER_REPORT } else { "" };
    let page = output.report.as_ref()?.replacen("<body>", &format!("<body>{notice}"), 1);
    let link =
        format!("<h1><a href=\"index.html#{name}\">All proofs</a> \u{203a} {name} \u{203a} ");
    Some((file_of_proof(outcome.proof), page.replacen("<h1>", &link, 1)))
}

fn list<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> String {
    let items = items.into_iter().map(|item| format!("<li>{}", escape(item.as_ref())));
    format!("<ul>{}</ul>", String::from_iter(items))
}

/// A table that a click on a heading sorts.
fn table(id: &str, headings: &[&str], rows: String) -> String {
    let headings = headings.iter().map(|text| format!("<th><button>{text}</button>"));
    format!(
        "<table id=\"{id}\"><thead><tr>{}</thead>\n<tbody>{rows}</tbody></table>",
        String::from_iter(headings)
    )
}

fn row_of_proof(outcome: &Outcome<'_>, acceptance: &Acceptance) -> String {
    let (mut cells, name) = (cells(outcome), &outcome.proof.name);
    if outcome.output.as_ref().is_ok_and(|output| output.report.is_some()) {
        cells[0] = format!("<a href=\"{}\">{name}</a>", file_of_proof(outcome.proof));
    }
    let sections = [
        ("Findings", "", messages(acceptance.new_problems(outcome), MAX_WRITTEN_FINDINGS)),
        ("Assumptions", "", outcome.assumptions().map(String::from).collect()),
        ("Warnings", " open", warnings(outcome, acceptance).map(String::from).collect()),
    ];
    for (title, state, items) in sections.into_iter().filter(|section| !section.2.is_empty()) {
        cells[0] += &format!("<details{state}><summary>{title}</summary>{}</details>", list(items));
    }
    format!("<tr id=\"{name}\" class=\"{}\"><td>{}\n", outcome.verdict().name(), cells.join("<td>"))
}

/// A check box for each verdict, with the number of its proofs.
fn summary(outcomes: &[Outcome<'_>]) -> String {
    let label = |verdict: Verdict| {
        let (name, count) =
            (verdict.name(), outcomes.iter().filter(|it| it.verdict() == verdict).count());
        format!(
            "<label class=\"{name}\"><input type=\"checkbox\" value=\"{name}\" checked> <b>{count}</b> {name}</label>"
        )
    };
    [Verdict::Proved, Verdict::Violated, Verdict::Open, Verdict::Error].map(label).join("\n")
}

/// The lines that no proof reaches, as in `3-9, 14`. A range may include lines without code.
fn unreached(file: &FileCoverage) -> String {
    let mut ranges = Vec::new();
    for (is_unreached, run) in &file.lines.iter().chunk_by(|&(_, &count)| count == 0) {
        match run.map(|(line, _)| line).minmax().into_option().filter(|_| is_unreached) {
            Some((first, last)) if first == last => ranges.push(first.to_string()),
            Some((first, last)) => ranges.push(format!("{first}-{last}")),
            None => {}
        }
    }
    if ranges.len() > MAX_RANGES {
        ranges.splice(MAX_RANGES.., ["...".to_owned()]);
    }
    ranges.join(", ")
}

fn row_of_file((path, file): (&PathBuf, &FileCoverage)) -> String {
    let root = std::env::current_dir().unwrap_or_default();
    let name = plain_text::from_os(path.strip_prefix(root).unwrap_or(path));
    let (all, reached) = (file.lines.len(), file.reached_lines());
    let share = format!(
        "{} % <meter value=\"{reached}\" max=\"{all}\"></meter>",
        100 * reached / all.max(1)
    );
    format!("<tr><td>{}<td>{all}<td>{reached}<td>{share}<td>{}\n", escape(&name), unreached(file))
}

/// The text of `index.html`.
pub(crate) fn page(
    outcomes: &[Outcome<'_>],
    acceptance: &Acceptance,
    coverage: &BTreeMap<PathBuf, FileCoverage>,
) -> String {
    let proofs = outcomes.iter().map(|outcome| row_of_proof(outcome, acceptance)).collect();
    let files = coverage.iter().map(row_of_file).collect();
    format!(
        include_str!("index/page.html"),
        style = include_str!("index/page.css"),
        script = include_str!("index/page.js"),
        count = outcomes.len(),
        summary = summary(outcomes),
        caveats = list(caveats(outcomes)),
        proofs = table("proof-table", &HEADINGS, proofs),
        coverage = table(
            "file-table",
            &["File", "lines", "reached", "share", "Reached by no proof"],
            files
        ),
    )
}
