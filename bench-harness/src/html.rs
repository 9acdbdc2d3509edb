// SPDX-License-Identifier: Apache-2.0
//! A self-contained HTML report with table, summary, plots and logs.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use anyhow::Result;
use indexmap::IndexSet;
use itertools::Itertools;
use plain_text::{decode, readable, to_path, xml_characters};
use quick_xml::escape::escape;
use serde_json::{Value, json};

use crate::logs::is_log;
use crate::matrix::{Column, Matrix};
use crate::plot;
use crate::result::{Record, ResultFile};

/// Only this many trailing bytes of each log are embedded.
const MAX_LOG_BYTES: u64 = 16_000;
/// The total size of embedded logs in bytes; further logs are omitted.
const MAX_TOTAL_LOG_BYTES: usize = 40_000_000;

/// Renders the report. Unreadable logs are omitted.
///
/// # Errors
///
/// Fails if a plot cannot be rendered.
pub fn page(matrix: &Matrix, sources: &[ResultFile], title: &str) -> Result<String> {
    let mut logs = Logs::default();
    let rows = matrix.rows.iter().map(|row| {
        let cells = row.cells.iter().zip(&matrix.columns).map(|(record, column)| {
            let (record, folder) = (record.as_ref()?, &sources[column.source].folder);
            Some(cell(
                record,
                record.log.as_ref().and_then(|log| logs.add(&folder.join(to_path(log)))),
            ))
        });
        json!({
            "task": row.task, "category": row.category, "property": row.property,
            "expected": row.expected, "cells": cells.collect_vec(),
        })
    });
    let rows = rows.collect_vec();
    let columns = matrix.columns.iter().map(|Column { label, first: r, .. }| { json!({ "label": label, "tool": r.tool, "options": r.options, "timelimit": r.timelimit_s }) });
    let data = json!({
        "columns": columns.collect_vec(), "rows": rows, "statistics": matrix.statistics(),
        "logs": logs.texts.iter().collect_vec(),
        "properties": matrix.rows.iter().unique_by(|row| &row.property).count(),
    });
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
        data = data.to_string().replace('<', "\\u003c"),
    );
    Ok(xml_characters(&page).into_owned())
}

fn cell(record: &Record, log: Option<usize>) -> Value {
    let mut cell = json!({
        "s": record.status, "v": record.verdict, "c": record.cpu_s, "w": record.wall_s,
        "m": record.memory_bytes, "r": record.reason, "n": record.statistics, "l": log,
    });
    cell.as_object_mut().expect("built above").retain(|key, value| key == "v" || !value.is_null());
    cell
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
