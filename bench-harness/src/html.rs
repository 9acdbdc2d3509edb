// SPDX-License-Identifier: Apache-2.0
//! A self-contained HTML report with table, summary, plots and logs.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use anyhow::Result;
use indexmap::IndexSet;
use itertools::Itertools;
use plain_text::{decode, readable, to_path, xml_characters};
use quick_xml::escape::escape;
use serde::Serialize;
use serde_json::{Value, json};

use crate::answer::Verdict;
use crate::logs::is_log;
use crate::matrix::{Column, Matrix, Row};
use crate::plot;
use crate::result::{Record, Status};

/// Only this many trailing bytes of each log are embedded.
const MAX_LOG_BYTES: u64 = 16_000;
/// The total size of embedded logs in bytes; further logs are omitted.
const MAX_TOTAL_LOG_BYTES: usize = 40_000_000;

/// Renders the report. Unreadable logs are omitted.
///
/// # Errors
///
/// Fails if a plot cannot be rendered.
pub fn page(matrix: &Matrix, title: &str) -> Result<String> {
    let mut plots = String::new();
    for chart in plot::for_page(matrix) {
        let (name, svg) = (escape(&chart.title), chart.svg()?);
        plots += &format!("<figure aria-label=\"{name}\">{svg}</figure>\n");
    }
    let page = format!(
        include_str!("page/page.html"),
        title = escape(title),
        style = include_str!("page/page.css"),
        script = include_str!("page/page.js"),
        plots = plots,
        // Escaping `<` keeps the data from closing its script element.
        data = data(matrix)?.replace('<', "\\u003c"),
    );
    Ok(xml_characters(&page).into_owned())
}

/// What the script of the page gets.
#[derive(Serialize)]
struct Data<'m> {
    columns: Vec<Value>,
    rows: Vec<Task<'m>>,
    /// The labels of the statistics.
    statistics: BTreeSet<&'m str>,
    logs: Vec<String>,
    /// The number of different properties.
    properties: usize,
}

#[derive(Serialize)]
struct Task<'m> {
    task: &'m str,
    category: &'m str,
    property: &'m str,
    expected: Option<&'m str>,
    cells: Vec<Option<Cell<'m>>>,
}

/// A run: its status, verdict, CPU time, wall time, memory and reason, its value for each of [`Data::statistics`], and
/// the index of its log.
#[derive(Serialize)]
struct Cell<'m>(
    Status,
    Option<Verdict>,
    f64,
    f64,
    u64,
    Option<&'m str>,
    Vec<Option<f64>>,
    Option<usize>,
);

/// The JSON text of [`Data`].
fn data(matrix: &Matrix) -> Result<String> {
    let (statistics, mut logs, mut rows) = (matrix.statistics(), Logs::default(), Vec::new());
    for Row { task, category, property, expected, cells } in &matrix.rows {
        let cells = cells.iter().zip(&matrix.columns).map(|(record, column)| {
            let record = record.as_ref()?;
            let Record { status, verdict, cpu_s, wall_s, memory_bytes, reason, log, .. } = record;
            let own = &record.statistics;
            let values = statistics.iter().map(|&label| own.get(label).copied()).collect();
            let log = log.as_ref().and_then(|log| logs.add(&column.folder.join(to_path(log))));
            Some(Cell(
                *status,
                *verdict,
                *cpu_s,
                *wall_s,
                *memory_bytes,
                reason.as_deref(),
                values,
                log,
            ))
        });
        rows.push(Task {
            task,
            category,
            property,
            expected: expected.as_deref(),
            cells: cells.collect(),
        });
    }
    let column = |Column { label, first, .. }: &Column| json!({ "label": label, "tool": first.tool, "options": first.options, "timelimit": first.timelimit_s });
    let columns = matrix.columns.iter().map(column).collect();
    let properties = matrix.rows.iter().unique_by(|row| &row.property).count();
    let logs = Vec::from_iter(logs.texts);
    Ok(serde_json::to_string(&Data { columns, rows, statistics, logs, properties })?)
}

/// Interned log texts.
#[derive(Default)]
struct Logs {
    texts: IndexSet<String>,
    size: usize,
}

impl Logs {
    /// Adds the tail of the log at `path`, unless the same text is stored already, and returns its
    /// index. `None` if the log is unreadable or would exceed the total size limit.
    fn add(&mut self, path: &Path) -> Option<usize> {
        let text = end_of(path)?;
        if self.texts.contains(&text) || self.size + text.len() > MAX_TOTAL_LOG_BYTES {
            return self.texts.get_index_of(&text);
        }
        self.size += text.len();
        Some(self.texts.insert_full(text).0)
    }
}

/// `None` unless the file is a log. Results from elsewhere must not bring other files into a page.
fn end_of(path: &Path) -> Option<String> {
    let length = path.metadata().ok().filter(|it| it.is_file())?.len();
    let mut file = File::open(path).ok()?;
    let mut part = |start| {
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(start)).ok()?;
        (&file).take(MAX_LOG_BYTES).read_to_end(&mut bytes).ok()?;
        Some(readable(&decode(&bytes)).into_owned())
    };
    part(0).filter(|start| is_log(start))?;
    let skipped = length.saturating_sub(MAX_LOG_BYTES);
    let text = part(skipped)?;
    Some(if skipped > 0 { format!("[{skipped} bytes omitted]\n{text}") } else { text })
}
