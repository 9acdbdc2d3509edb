// SPDX-License-Identifier: Apache-2.0
//! Standard output, dumps of analysis results, and the directory of `--output-path`.

use std::fs;
use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::Path;

use cfa::NodeId;
use cpa_core::Arg;
use report::summary::Summary;
use report::text::Style;
use serde::Serialize;
use serde_json::{Value, json};
use verifier::Config;

use crate::args::{Args, Dump, DumpFormat, WitnessFormat};
use crate::monitor::Views;
use crate::results::Results;
use crate::{Failure, dump};

/// The maximum number of states of an ARG that is dumped.
const MAX_STATES: usize = 100_000;
/// The bytes of JSON that are written at once.
const JSON_BUFFER: usize = 1 << 16;

/// Fills in the paths of witness, harness and report from `--output-path`.
pub(crate) fn with_default_paths(args: &Args) -> Args {
    let mut args = args.clone();
    let Some(folder) = args.output_path.clone() else { return args };
    let witness = if args.witness_format == WitnessFormat::GraphMl {
        "witness.graphml"
    } else {
        "witness.yml"
    };
    args.witness.get_or_insert_with(|| folder.join(witness));
    args.harness.get_or_insert_with(|| folder.join("Counterexample.1.harness.c"));
    args.report.get_or_insert_with(|| folder.join("Report.html"));
    args
}

/// The explored graph in one of the formats.
pub(crate) fn graph(graph: &Arg, format: DumpFormat) -> String {
    if graph.len() > MAX_STATES {
        return format!("The graph has {} states, too many to be written.", graph.len());
    }
    match format {
        DumpFormat::Text => graph.dump(),
        DumpFormat::Dot => graph.dot(),
        DumpFormat::Json => format!("{:#}", graph_as_json(graph)),
    }
}

fn graph_as_json(graph: &Arg) -> Value {
    let states = graph.ids().map(|id| {
        let children = graph
            .children(id)
            .iter()
            .map(|(child, step)| json!({ "state": child.to_string(), "step": step.to_string() }));
        json!({
            "id": id.to_string(),
            "location": NodeId::index(graph.location(id)),
            "state": graph.state(id).to_string(),
            "children": children.collect::<Vec<_>>(),
            "covered_by": graph.covered_by(id).map(|by| by.to_string()),
            "target": graph.target(id).is_some(),
        })
    });
    json!({ "states": states.collect::<Vec<_>>() })
}

/// How text is printed on standard output.
pub(crate) fn style(args: &Args) -> Style {
    let variable = |name| std::env::var_os(name).unwrap_or_default();
    let colour =
        io::stdout().is_terminal() && variable("NO_COLOR").is_empty() && variable("TERM") != "dumb";
    Style { quiet: args.quiet, verbose: args.verbose, list_open: args.list_open, colour }
}

/// Prints a line; a closed pipe or a full disk is an error.
pub(crate) fn print(line: &str) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    let written = writeln!(out, "{line}").and_then(|()| out.flush());
    Ok(written.map_err(|error| format!("cannot write to standard output: {error}"))?)
}

/// Prints a JSON document, with the errors of [`print`].
pub(crate) fn print_json(document: &impl Serialize) -> Result<(), Failure> {
    let written = write_json(io::stdout().lock(), document);
    Ok(written.map_err(|error| format!("cannot write to standard output: {error}"))?)
}

pub(crate) fn write_json_file(path: &Path, document: &impl Serialize) -> Result<(), Failure> {
    let written = fs::File::create(path).and_then(|file| write_json(file, document));
    Ok(written.map_err(|error| format!("cannot write {}: {error}", path.display()))?)
}

fn write_json(out: impl Write, document: &impl Serialize) -> io::Result<()> {
    let mut out = BufWriter::with_capacity(JSON_BUFFER, out);
    serde_json::to_writer_pretty(&mut out, document)?;
    writeln!(out)?;
    out.flush()
}

pub(crate) fn write(path: &Path, contents: &(impl AsRef<[u8]> + ?Sized)) -> Result<(), Failure> {
    Ok(fs::write(path, contents).map_err(|e| format!("cannot write {}: {e}", path.display()))?)
}

pub(crate) fn create_directory(path: &Path) -> Result<(), Failure> {
    Ok(fs::create_dir_all(path).map_err(|e| format!("cannot create {}: {e}", path.display()))?)
}

fn invariants(summary: &Summary) -> Option<String> {
    let lines = summary.invariants.iter().map(|(location, text)| format!("{location}: {text}\n"));
    (!summary.invariants.is_empty()).then(|| lines.collect())
}

impl Results<'_> {
    /// The ARG renderings of the stage that found the verdict or, without a verdict, of the last
    /// stage that has any.
    pub(crate) fn views(&self) -> Views {
        let views = |stage: &String| self.observed.views.get(stage).cloned();
        let last = || self.search.stages.iter().rev().find_map(|stage| views(&stage.name));
        self.search.found_by.as_ref().map_or_else(last, views).unwrap_or_default()
    }

    pub(crate) fn log(&self) -> Vec<String> {
        let events = self.search.log.iter();
        events
            .map(|(time, text)| {
                format!("{:9.3} s  {text} (Portfolio.run, INFO)", time.as_secs_f64())
            })
            .collect()
    }

    /// The text that `--dump` prints before the result.
    pub(crate) fn dump(&self, summary: &Summary) -> String {
        let (text, name) = match self.args.dump {
            None | Some(Dump::Module | Dump::Cfa | Dump::Blocks | Dump::Queries) => {
                return String::new();
            }
            Some(Dump::Arg) => (self.views().dump, "abstract states"),
            Some(Dump::Predicates) => (self.views().predicates, "predicates"),
            Some(Dump::Invariants) => {
                let none = || "No invariants were found in the time of this run.".to_owned();
                return invariants(summary).unwrap_or_else(none);
            }
        };
        text.unwrap_or_else(|| format!("There are no {name}."))
    }

    /// Writes the files of `--output-path` that have no option of their own.
    pub(crate) fn write_all(
        &self,
        directory: &Path,
        summary: &Summary,
        config: &Config,
    ) -> Result<(), Failure> {
        let brief =
            || Summary { dump: vec![], statistics: vec![], times: vec![], ..summary.clone() };
        let style = Style { verbose: true, ..Style::default() };
        let trace = summary.violation().map(|_| brief().lines(style).join("\n") + "\n");
        let statistics = summary.statistics.iter().map(|(key, value)| format!("{key}: {value}\n"));
        let options =
            config.effective_values().into_iter().map(|(key, text)| format!("{key} = {text:?}\n"));
        let Views { dot, predicates, .. } = self.views();
        for (name, text) in [
            ("cfa.dot", Some(dump::write(self.program(), DumpFormat::Dot))),
            ("ARG.dot", dot),
            ("predmap.txt", predicates),
            ("invariants.txt", invariants(summary)),
            ("Counterexample.1.txt", trace),
            ("Statistics.txt", Some(statistics.collect())),
            ("usedConfiguration.toml", Some(options.collect())),
            ("CPALog.txt", Some(self.log().join("\n") + "\n")),
        ] {
            text.map_or(Ok(()), |text| write(&directory.join(name), &text))?;
        }
        write_json_file(&directory.join("result.json"), &summary.json())
    }
}
