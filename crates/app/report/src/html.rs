// SPDX-License-Identifier: Apache-2.0
//! A self-contained HTML report: files and their source with checks, error traces and invariants; open
//! lines by cause; diagnostics, CFAs, ARG, statistics, log and options.
//!
//! The source, the lists and the graphs are made by scripts when they come into view, so the page opens quickly
//! however many checks there are.

mod traces;

use std::collections::{BTreeSet, HashMap};
use std::fmt::Write;

use cfa::{CheckedModule, FuncId};
use indexmap::IndexSet;
use itertools::Itertools;
use plain_text::readable;
use quick_xml::escape::escape;
use serde::Serialize;
use serde_json::{Value, json};

use crate::checks::CheckResult;
use crate::count;
use crate::functions::{self, PublicFunction};
use crate::graph::{BlockGraph, Graph};
use crate::review::Review;
use crate::schedule::{self, ScheduledStep};
use crate::source::SourceMap;
use crate::summary::Summary;
use crate::text::Style;

/// The limit on the edges of all CFAs, which keeps the page small.
const MAX_EDGES: usize = 30_000;
/// The arrowhead marker. It has size zero because browsers ignore markers in hidden elements.
const ARROW: &str = "<svg width=\"0\" height=\"0\" style=\"position:absolute\"><defs><marker id=\"arrow\" viewBox=\"0 0 8 8\" \
    refX=\"7\" refY=\"4\" markerWidth=\"7\" markerHeight=\"7\" orient=\"auto\"><path d=\"M0 0L8 4L0 8z\"/></marker></defs></svg>";
/// The panes of the tab "Source", which the scripts fill.
const SOURCE_PANES: &str = "<aside><div id=\"files\"></div><div id=\"violations\"></div>\
    <div id=\"steps\"></div></aside>\
    <div id=\"viewer\"><div id=\"source\"></div><div id=\"selection\"></div></div>";
/// The scripts, each of which uses those before it.
const SCRIPTS: &str = concat!(
    include_str!("html/page.js"),
    include_str!("html/source.js"),
    include_str!("html/review.js"),
    include_str!("html/trace.js"),
    include_str!("html/layout.js"),
    include_str!("html/graphs.js"),
);
/// The limit on trace steps shown.
const MAX_STEPS: usize = 5000;

/// Report contents in addition to the [`Summary`].
#[derive(Clone, Debug, Default)]
pub struct Extras {
    /// The options of the run.
    pub options: Vec<(String, String)>,
    /// The ARG of the deciding stage.
    pub explored: Option<Graph>,
    /// The log lines.
    pub log: Vec<String>,
}

/// Renders the HTML document.
pub fn report(checked: &CheckedModule, summary: &Summary, extras: &Extras) -> String {
    let title = format!(
        "cpa-verify: {}",
        summary.verdict.to_string().trim_start_matches("Verification result: ")
    );
    let mut page = format!(
        "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>{}</title>\n<style>{}</style></head><body>\n",
        escape(&title),
        include_str!("html/report.css")
    );
    let _ = write!(
        page,
        "{ARROW}<header><h1>{}</h1><nav id=\"tabs\"></nav><div id=\"filters\"></div></header>\n<main>\n",
        escape(&title)
    );
    section(&mut page, "Source", SOURCE_PANES);
    if summary.checks.iter().any(|check| check.doubt().is_some()) {
        section(&mut page, "Open lines", "<div id=\"causes\"></div>");
    }
    if let Some(violation) = summary.execution().filter(|it| !it.schedule.is_empty()) {
        section(&mut page, "Schedule", &schedule(&violation.schedule));
    }
    if !summary.functions.is_empty() {
        section(&mut page, "Public functions", &public_functions(&summary.functions));
    }
    section(&mut page, "Checks", &checks(summary));
    let mut graphs = Vec::from_iter(extras.explored.as_ref().map(Graph::collapse));
    section(&mut page, "Control flow", &automata(checked, summary, &mut graphs));
    if extras.explored.is_some() {
        section(&mut page, "Explored states", "<div data-graph=\"0\"></div>");
    }
    section(&mut page, "Result", &result(summary));
    section(&mut page, "Statistics", &table(&summary.statistics));
    section(&mut page, "Log", &format!("<pre>{}</pre>", escape(extras.log.join("\n"))));
    section(&mut page, "Options", &table(&extras.options));
    let data = data(checked, summary, graphs).replace('<', "\\u003c");
    let _ = write!(
        page,
        "</main>\n<script type=\"application/json\" id=\"data\">{data}</script>\n<script>{SCRIPTS}</script>\n</body></html>\n"
    );
    readable(&page).into_owned()
}

fn section(page: &mut String, title: &str, content: &str) {
    let _ = writeln!(page, "<section data-title=\"{title}\">{content}</section>");
}

fn table(rows: &[(String, String)]) -> String {
    let rows: String = rows
        .iter()
        .map(|(key, value)| format!("<tr><td>{}</td><td>{}</td></tr>", escape(key), escape(value)))
        .collect();
    if rows.is_empty() {
        "<p>Nothing was recorded.</p>".to_string()
    } else {
        format!("<table>{rows}</table>")
    }
}

fn list(title: &str, lines: &[String]) -> String {
    if lines.is_empty() {
        return String::new();
    }
    let items: String = lines.iter().map(|line| format!("<li>{}</li>", escape(line))).collect();
    format!("<h2>{title}</h2><ul>{items}</ul>")
}

/// The last steps of an execution with threads, with a column for each thread.
fn schedule(steps: &[ScheduledStep]) -> String {
    let steps = &steps[steps.len().saturating_sub(MAX_STEPS)..];
    let threads = schedule::threads(steps);
    let titles = threads
        .iter()
        .map(|&thread| format!("<th>{}</th>", escape(schedule::title(steps, thread))));
    let mut rows = format!("<tr>{}</tr>", String::from_iter(titles));
    for step in steps {
        let text = escape(format!("{}: {}", step.place, step.text));
        let text = if step.is_cause { format!("<strong>{text}</strong>") } else { text.into() };
        let before = "<td></td>".repeat(threads.partition_point(|&thread| thread < step.thread));
        let _ = write!(rows, "<tr>{before}<td>{text}</td></tr>");
    }
    format!("<table>{rows}</table>")
}

/// A table with a row for each public function of a library.
fn public_functions(all: &[PublicFunction]) -> String {
    let mut rows = "<tr><th>Function</th><th>Status</th><th>Reason</th></tr>".to_owned();
    for PublicFunction { name, status, reason, .. } in all {
        let (name, reason) = (escape(name), escape(reason.as_deref().unwrap_or_default()));
        let _ = write!(rows, "<tr><td>{name}</td><td>{}</td><td>{reason}</td></tr>", status.name());
    }
    format!("<p>{}</p><table>{rows}</table>", functions::heading(all))
}

/// The counts and diagnostics.
fn checks(summary: &Summary) -> String {
    let mut lines = [summary.scope(), vec![String::new()], summary.table()].concat();
    lines.extend(summary.diagnostics(Style { list_open: true, ..Style::default() }));
    format!("<pre>{}</pre>", escape(lines.join("\n")))
}

fn result(summary: &Summary) -> String {
    let mut out = format!("<p>{}</p>", escape(summary.verdict.to_string()));
    if let Some(reason) = &summary.reason {
        let _ = write!(out, "<p>Reason: {}</p>", escape(reason));
    }
    out += &list("What to try", &summary.advice);
    if !summary.times.is_empty() {
        let _ = write!(out, "<pre>{}</pre>", escape(summary.time_table().join("\n")));
    }
    if let Some(stage) = &summary.found_by {
        let _ = write!(out, "<p>Found by: {}</p>", escape(stage));
    }
    let questions = summary.questions.iter().map(|it| it.lines().join(" "));
    out += &list("Questions", &Vec::from_iter(questions));
    out += &list("Warnings", &summary.warnings);
    out += &list("Assumptions", &summary.assumptions);
    out += &list("Notes", &summary.notes);
    let invariants: Vec<String> =
        summary.invariants.iter().map(|(at, text)| format!("{at}: {text}")).collect();
    out + &list("Invariants", &invariants)
}

/// A part for the CFA of each function of the user, starting with those on the error trace. Appends the CFAs to `graphs`.
fn automata(checked: &CheckedModule, summary: &Summary, graphs: &mut Vec<BlockGraph>) -> String {
    let steps = summary.execution().into_iter().flat_map(|violation| &violation.steps);
    let passed: BTreeSet<&str> = steps.map(|step| step.function.as_str()).collect();
    let (module, leaving) = (&checked.module, checked.module.graph.leaving());
    let sizes = module.reachable_edges().into_iter().map(|at| module.func_of(at)).counts();
    let functions = sizes.keys().copied().filter(|&func| !module.is_model(func));
    let rank =
        |&func: &FuncId| (!passed.contains(&*checked.func(func).name), func != module.main, func);
    let (mut out, mut drawn, mut omitted) = (String::new(), 0, Vec::new());
    for func in functions.sorted_by_key(rank) {
        let (function, size) = (checked.func(func), sizes[&func]);
        let Some(body) = function.body else { continue };
        if drawn + size > MAX_EDGES {
            omitted.push(format!("{}: {}", function.name, count(size, "operation")));
            continue;
        }
        drawn += size;
        let _ = write!(
            out,
            "<details{} data-graph=\"{}\" data-file=\"{}\"><summary>{}</summary></details>",
            if func == module.main { " open" } else { "" },
            graphs.len(),
            escape(checked.location(function.span).file),
            escape(&*function.name),
        );
        graphs
            .push(Graph::of_function(checked, body.entry, |it| leaving.of(it.index())).collapse());
    }
    out + &list("Left out for the size of the page", &omitted)
}

/// The data that is embedded as JSON in the HTML report for its scripts: sources, checks, causes,
/// the trace, invariants and graphs.
#[derive(Serialize)]
struct Data<'a> {
    files: Vec<File<'a>>,
    /// The strings to which the rows of checks refer.
    texts: Vec<String>,
    causes: Vec<Value>,
    traces: Vec<traces::Trace<'a>>,
    /// The file, line and text of each operation at which the analysis has lost precision.
    origins: Vec<(&'a str, u32, String)>,
    invariants: Vec<Value>,
    graphs: Vec<BlockGraph>,
}

#[derive(Serialize)]
struct File<'a> {
    name: &'a str,
    text: String,
    /// A row for each check: its line, its first byte and its end in that line, and the indices in
    /// [`Data::texts`] of status, kind, function, cause and message. Then follow 1 if the cause
    /// lies in the check itself, and the position in [`Data::origins`] from 1; 0 means no or none.
    checks: Vec<[usize; 10]>,
}

/// The element of [`Data::origins`] for an open check.
fn origin(check: &CheckResult) -> Option<(&str, u32, String)> {
    let origin = check.doubt()?.origin.as_ref()?;
    Some((&origin.location.file, origin.location.line, origin.text()))
}

/// The JSON text of [`Data`].
fn data<'a>(checked: &CheckedModule, summary: &'a Summary, graphs: Vec<BlockGraph>) -> String {
    let (sources, review) = (SourceMap::new(checked), Review::new(&summary.checks));
    let mut texts = IndexSet::new();
    let origins: IndexSet<_> = summary.checks.iter().filter_map(origin).collect();
    let traces = traces::of(summary);
    let mut row = |check: &'a CheckResult| {
        let mut index = |text: &str| match texts.get_index_of(text) {
            Some(known) => known,
            None => texts.insert_full(text.to_owned()).0,
        };
        let offset = |at: usize| readable(&check.source.line[..at]).len();
        [
            check.source.location.line as usize,
            offset(check.source.range.start),
            offset(check.source.range.end),
            index(check.status.label()),
            index(check.rule()),
            index(check.function_name().unwrap_or("(file scope)")),
            index(check.doubt().map_or("", |doubt| doubt.cause.name)),
            index(&check.message()),
            check.doubt().is_some_and(|doubt| doubt.is_own).into(),
            origin(check).and_then(|it| origins.get_index_of(&it)).map_or(0, |index| index + 1),
        ]
    };
    let mut rows: HashMap<&str, _> =
        summary.checks.iter().map(|it| (&*it.source.location.file, row(it))).into_group_map();
    let given = checked.sources[..checked.module.library].iter().map(|source| &*source.name);
    let file = |name| File {
        name,
        text: sources.lines(name).join("\n"),
        checks: rows.remove(name).unwrap_or_default(),
    };
    let linked = traces.iter().flat_map(|trace| trace.files()).chain(origins.iter().map(|it| it.0));
    let linked = linked.unique().filter(|name| !sources.lines(name).is_empty());
    let names = review.files.iter().map(|it| it.file).chain(given).chain(linked);
    let files = names.unique().map(file).collect();
    let causes = summary.checks.iter().filter_map(|check| Some(check.doubt()?.cause));
    let causes = BTreeSet::from_iter(causes)
        .into_iter()
        .map(|it| json!({"name": it.name, "title": it.title, "next_step": it.next_step}))
        .collect();
    let invariants: Vec<Value> = summary
        .invariants
        .iter()
        .map(|(at, text)| json!({"file": at.file, "line": at.line, "text": text}))
        .collect();
    let (texts, origins) = (Vec::from_iter(texts), Vec::from_iter(origins));
    let data = Data { files, texts, causes, traces, origins, invariants, graphs };
    serde_json::to_string(&data).expect("all keys are strings")
}
