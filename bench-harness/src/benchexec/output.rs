// SPDX-License-Identifier: Apache-2.0
//! Writes BenchExec result XML for its `table-generator`.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::answer::Verdict;
use crate::files;
use crate::files::relative;
use crate::matrix::{Column, Matrix};
use crate::result::{Record, ResultFile, Status};

/// The XML declaration and document type with which a BenchExec result file begins.
const HEADER: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<!DOCTYPE result PUBLIC \"+//IDN sosy-lab.org//DTD BenchExec \
                      result 3.12//EN\" \"https://www.sosy-lab.org/benchexec/result-3.12.dtd\">\n";

/// Writes column `index` of `matrix` as a BenchExec result file into the directory `target`, and
/// returns the file's path.
pub(crate) fn write_results(
    matrix: &Matrix,
    index: usize,
    sources: &[ResultFile],
    benchmark: &str,
    target: &Path,
) -> Result<PathBuf> {
    let Column { label, first, source, .. } = &matrix.columns[index];
    let (tool, version) = first.tool.rsplit_once(' ').unwrap_or((&first.tool, ""));
    let mut xml = Xml::new_with_indent(HEADER.into(), ' ', 0);
    let root = xml.create_element("result").with_attributes([
        ("benchmarkname", benchmark),
        ("tool", tool),
        ("version", version),
        ("toolmodule", ""),
        ("options", &first.options.join(" ")),
        ("timelimit", &format!("{}s", first.timelimit_s)),
        ("memlimit", &format!("{}B", first.memlimit_bytes)),
        ("name", label),
        ("generator", concat!("cpa-bench ", env!("CARGO_PKG_VERSION"))),
    ]);
    root.write_inner_content(|xml| {
        xml.create_element("columns").write_inner_content(|xml| {
            for &title in
                ["status", "cputime", "walltime", "memory"].iter().chain(&matrix.statistics())
            {
                xml.create_element("column").with_attribute(("title", title)).write_empty()?;
            }
            Ok(())
        })?;
        for record in matrix.records(index) {
            let log = record.log.as_ref().map(|log| sources[*source].folder.join(log));
            let log = log.map(|log| relative(&log, target).display().to_string());
            xml.create_element("run")
                .with_attribute(("name", &*format!("{}.yml", record.task)))
                .with_attributes([
                    ("files", "[]"),
                    ("options", ""),
                    ("properties", &record.property),
                ])
                .with_attribute(("propertyFile", &*format!("{}.prp", record.property)))
                .with_attributes(record.expected.as_deref().map(|text| ("expectedVerdict", text)))
                .with_attributes(log.as_deref().map(|log| ("logfile", log)))
                .write_inner_content(|xml| columns(xml, record))?;
        }
        Ok(())
    })?;
    let name = label.replace(|c: char| !c.is_ascii_alphanumeric() && !"-.=".contains(c), "_");
    let path = target.join(format!("{benchmark}.{name}.results.xml"));
    files::write(&path, xml.into_inner())?;
    Ok(path)
}

type Xml = quick_xml::Writer<Vec<u8>>;

fn columns(xml: &mut Xml, record: &Record) -> io::Result<()> {
    let mut column = |title: &str, value: &str, hidden: bool| {
        let element =
            xml.create_element("column").with_attributes([("title", title), ("value", value)]);
        element.with_attributes(hidden.then_some(("hidden", "true"))).write_empty().map(drop)
    };
    column("status", &status(record), false)?;
    column("category", category(record), true)?;
    column("cputime", &format!("{}s", record.cpu_s), false)?;
    column("walltime", &format!("{}s", record.wall_s), false)?;
    column("memory", &format!("{}B", record.memory_bytes), false)?;
    match record.status {
        Status::Timeout => column("terminationreason", "cputime", true)?,
        Status::Memory => column("terminationreason", "memory", true)?,
        _ => {}
    }
    if let Some(code) = record.exit_code {
        column("returnvalue", &code.to_string(), true)?;
    }
    for (label, value) in &record.statistics {
        column(label, &value.to_string(), false)?;
    }
    Ok(())
}

/// BenchExec's status string.
fn status(record: &Record) -> String {
    match (record.status, record.verdict) {
        (Status::Timeout, _) => "TIMEOUT".into(),
        (Status::Memory, _) => "OUT OF MEMORY".into(),
        (Status::Error | Status::Crash, _) => {
            format!("ERROR ({})", record.reason.as_deref().unwrap_or(record.status.name()))
        }
        (_, Some(Verdict::True)) => "true".into(),
        (_, Some(Verdict::False)) => {
            format!("false({})", record.subproperty.as_ref().unwrap_or(&record.property))
        }
        (_, Some(Verdict::Unknown) | None) => "unknown".into(),
    }
}

fn category(record: &Record) -> &'static str {
    match record.status {
        Status::Correct => "correct",
        Status::Wrong => "wrong",
        Status::Unjudged => "missing",
        Status::Unknown => "unknown",
        Status::Timeout | Status::Memory | Status::Error | Status::Crash => "error",
    }
}
