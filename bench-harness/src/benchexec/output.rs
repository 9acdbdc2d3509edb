// SPDX-License-Identifier: Apache-2.0
//! Writes BenchExec result XML for its `table-generator`.

use std::collections::BTreeSet;
use std::io;
use std::iter::once;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::Result;
use file_io::{Kind, Outputs};
use itertools::Itertools;
use plain_text::{from_os, to_path, xml_characters};
use serde_json::Value;

use crate::answer::Verdict;
use crate::files::{parent, relative};
use crate::matrix::{Column, Matrix};
use crate::provenance::{Setup, memory_of, unix_seconds};
use crate::result::{Record, ResultFile, Status};

/// The XML declaration and document type with which a BenchExec result file begins.
const HEADER: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<!DOCTYPE result PUBLIC \"+//IDN sosy-lab.org//DTD BenchExec \
                      result 3.12//EN\" \"https://www.sosy-lab.org/benchexec/result-3.12.dtd\">\n";

const KIND: Kind = Kind::Document(|text| {
    text.starts_with(HEADER)
        && text.contains(" generator=\"cpa-bench ")
        && text.ends_with("</result>")
});

/// The last second of the year 9999, after which RFC 3339 has no dates.
const LAST_SECOND: u64 = 253_402_300_799;

/// Writes a BenchExec result file for each configuration of the files `results` into the directory
/// `target`, and returns their paths. Those of an earlier export of this `benchmark` are removed.
pub(crate) fn export(
    results: &[PathBuf],
    benchmark: Option<&str>,
    target: &Path,
) -> Result<Vec<PathBuf>> {
    let sources = ResultFile::read_all(results)?;
    let setups: Vec<_> = results.iter().map(|path| setup_of(path)).try_collect()?;
    let benchmark = &benchmark.unwrap_or(&sources[0].name).to_owned();
    let matrix = Matrix::new(sources);
    let paths = file_names(&matrix, benchmark).map(|name| target.join(name)).collect_vec();
    let mut outputs = Outputs::new(results).about(format!("export of {benchmark}"));
    outputs.plan_shared_folder(target)?;
    paths.iter().try_for_each(|path| outputs.plan(path, KIND))?;
    for (index, path) in paths.iter().enumerate() {
        let column = &matrix.columns[index];
        let place = Place { results: &column.folder, target };
        let xml = document(&matrix, index, benchmark, &setups[column.source], place)?;
        outputs.write(path, KIND, xml_characters(str::from_utf8(&xml)?).as_bytes())?;
    }
    outputs.remove_stale(&[])?;
    Ok(paths)
}

/// The setup of a result file. If it has no time, the time of the file stands in.
fn setup_of(results: &Path) -> Result<Setup> {
    let setup = Setup::of(results)?;
    let modified = results.metadata().and_then(|file| file.modified()).ok().map(unix_seconds);
    Ok(Setup { started_unix_s: setup.started_unix_s.or(modified), ..setup })
}

/// A different file name for each column.
fn file_names(matrix: &Matrix, benchmark: &str) -> impl Iterator<Item = String> {
    let (benchmark, mut used) = (benchmark.replace('/', "_"), BTreeSet::new());
    matrix.labels().map(move |label| {
        let name = label.replace(|c: char| !c.is_ascii_alphanumeric() && !"-.=".contains(c), "_");
        let mut names = once(name.clone()).chain((2..).map(|number| format!("{name}-{number}")));
        let name = names.find(|name| used.insert(name.clone())).expect("they are unbounded");
        format!("{benchmark}.{name}.results.xml")
    })
}

/// The name and the version in the line by which a tool identifies itself. The version begins with
/// the first word that is a number, and the name is empty if the tool prints none.
fn name_and_version(line: &str) -> (&str, &str) {
    let starts = once(0).chain(line.match_indices(' ').map(|(at, _)| at + 1));
    let mut parts = starts.map(|at| line.split_at(at));
    let is_number = |text: &str| text.trim_start_matches('v').starts_with(char::is_numeric);
    let (name, version) = parts.find(|(_, rest)| is_number(rest)).unwrap_or((line, ""));
    (name.trim_end().trim_end_matches(" version"), version)
}

/// The folders to which the paths in the records and those in the export are relative.
#[derive(Clone, Copy)]
struct Place<'p> {
    results: &'p Path,
    target: &'p Path,
}

impl Place<'_> {
    /// The attributes of a run that name files.
    fn paths(self, record: &Record) -> Vec<(&'static str, String)> {
        let resolve = |path: &String| self.results.join(to_path(path));
        let show = |path: &String, base: &Path| from_os(relative(&resolve(path), base));
        let mut paths = match &record.files {
            None => vec![
                ("name", format!("{}.yml", record.task)),
                ("propertyFile", format!("{}.prp", record.property)),
            ],
            Some(files) => {
                // A task that was generated, or is on another machine, is named as in the results.
                let definition = resolve(&files.definition);
                let collection = parent(&definition).join("..");
                let base = if definition.exists() { self.target } else { &collection };
                let inputs = files.inputs.iter().map(|path| show(path, base)).join(", ");
                vec![
                    ("name", show(&files.definition, base)),
                    ("files", format!("[{inputs}]")),
                    ("propertyFile", show(&files.property, base)),
                ]
            }
        };
        paths.extend(record.log.iter().map(|log| ("logfile", show(log, self.target))));
        paths
    }
}

/// Column `index` of `matrix` as a result file.
fn document(
    matrix: &Matrix,
    index: usize,
    benchmark: &str,
    setup: &Setup,
    place: Place,
) -> Result<Vec<u8>> {
    let Column { label, config, first, .. } = &matrix.columns[index];
    let (tool, version) = name_and_version(&first.tool);
    let started = matrix.records(index).filter_map(|record| record.started_unix_s).min();
    let seconds = started.or(setup.started_unix_s).unwrap_or(0).min(LAST_SECOND);
    let time = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
    let time = humantime::format_rfc3339_seconds(time).to_string();
    let mut xml = Xml::new_with_indent(HEADER.into(), ' ', 0);
    let root = xml.create_element("result").with_attributes([
        ("benchmarkname", benchmark),
        ("date", &time.replace('T', " ").replace('Z', " UTC")),
        ("starttime", &time.replace('Z', "+00:00")),
        ("tool", if tool.is_empty() { config } else { tool }),
        ("version", version),
        ("toolmodule", if tool == "cpa-verify" { "cpatools.cpa_verify" } else { "" }),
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
        // The document type requires a machine, even if nothing is known about it.
        let unknown = setup.machines.is_empty().then_some(&Value::Null);
        setup.machines.iter().chain(unknown).try_for_each(|machine| system(xml, machine))?;
        for record in matrix.records(index) {
            let paths = place.paths(record);
            xml.create_element("run")
                .with_attributes(paths.iter().map(|(name, path)| (*name, path.as_str())))
                .with_attribute(("properties", record.property.as_str()))
                .with_attributes(record.expected.as_deref().map(|text| ("expectedVerdict", text)))
                .write_inner_content(|xml| columns(xml, record))?;
        }
        Ok(())
    })?;
    Ok(xml.into_inner())
}

type Xml = quick_xml::Writer<Vec<u8>>;

/// Describes a machine of a setup. What is not known is empty.
fn system(xml: &mut Xml, machine: &Value) -> io::Result<()> {
    let text = |key: &str| machine[key].as_str();
    let number =
        |value: Option<u64>, unit| value.map(|it| format!("{it}{unit}")).unwrap_or_default();
    let system = text("kernel").map(|kernel| format!("Linux-{kernel}")).unwrap_or_default();
    let cpu = [
        ("cores", &*number(machine["cores"].as_u64(), "")),
        ("frequency", &number(machine["frequency_khz"].as_u64(), "000Hz")),
        ("model", text("processor").unwrap_or_default()),
    ];
    let host = text("name").map(|name| ("hostname", name));
    let written =
        xml.create_element("systeminfo").with_attributes(host).write_inner_content(|xml| {
            xml.create_element("os").with_attribute(("name", &*system)).write_empty()?;
            xml.create_element("cpu").with_attributes(cpu).write_empty()?;
            let size = number(memory_of(machine), "B");
            xml.create_element("ram").with_attribute(("size", &*size)).write_empty()?;
            // The variables may hold secrets, and are not recorded.
            xml.create_element("environment").write_empty().map(drop)
        });
    written.map(drop)
}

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

#[cfg(test)]
mod tests {
    use super::name_and_version;

    #[test]
    fn versions_begin_with_a_number() {
        assert_eq!(
            name_and_version("cpa-verify 0.1.0 (Z3 5.3.2)"),
            ("cpa-verify", "0.1.0 (Z3 5.3.2)")
        );
        assert_eq!(name_and_version("ESBMC version 7.4.0 64-bit"), ("ESBMC", "7.4.0 64-bit"));
        assert_eq!(name_and_version("6.6.0 (cbmc-6.6.0)"), ("", "6.6.0 (cbmc-6.6.0)"));
        assert_eq!(name_and_version("my verifier"), ("my verifier", ""));
    }
}
