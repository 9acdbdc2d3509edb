// SPDX-License-Identifier: Apache-2.0
//! The file of `--write-baseline`: one JSON object on each line.
//!
//! ```text
//! {"version":1,"proof":"","depth":3,"search_steps":0,"remarks":[]}
//! {"file":"a.c"}
//! {"code":"table [ i ] = 1 ;","proof":{"depth":2},"findings":[{"tokens":[0,4],"rule":"out-of-bounds-write","severity":"open"}]}
//! ```
//!
//! The file has no line numbers, so an edit of the program changes only the lines that it concerns.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::Arc;

use file_io::{Format, Kind};
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::{Baseline, Effort, Finding, Line};

const FORMAT: Format = Format { name: "baseline", version: 1 };

/// The baseline of each proof of a project. That of a single run has the empty name.
#[derive(Clone, Default, Debug)]
pub struct BaselineFile(pub BTreeMap<String, Baseline>);

/// One line of the file.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Entry {
    Run {
        #[serde(default)]
        version: u32,
        proof: String,
        depth: usize,
        search_steps: u64,
        remarks: BTreeSet<String>,
        /// The findings without a line.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        findings: Vec<Finding>,
    },
    File {
        file: Arc<str>,
    },
    Code {
        code: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        starts_function: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        proof: Option<Effort>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        findings: Vec<Finding>,
    },
}

/// The names of the proofs in the `text` of a baseline, which may be damaged, as by a merge. `None`
/// if it is no baseline, or one in a later version of the format.
fn proofs_in(text: &str) -> Option<Vec<String>> {
    let mut names = Vec::new();
    for line in text.lines() {
        FORMAT.accept_json(line).ok()?;
        if let Ok(Entry::Run { proof, .. }) = serde_json::from_str(line) {
            names.push(proof);
        }
    }
    Some(names).filter(|names| !names.is_empty())
}

impl BaselineFile {
    /// The baseline of a single run replaces only another such.
    pub const OF_RUN: Kind = Kind::Document(|text| {
        proofs_in(text).is_some_and(|names| names.iter().all(String::is_empty))
    });
    /// The baseline of a project replaces only another such.
    pub const OF_PROJECT: Kind =
        Kind::Document(|text| proofs_in(text).is_some_and(|names| !names.contains(&String::new())));

    /// The file for a single run, with only its analysed functions.
    pub fn of_run(baseline: &Baseline) -> Self {
        Self([(String::new(), baseline.trimmed())].into())
    }

    /// Removes and returns the baseline of a single run; an empty one if the file is that of a project.
    pub fn into_run(mut self) -> Baseline {
        self.0.remove("").unwrap_or_default()
    }

    /// Reads a file.
    ///
    /// # Errors
    /// A message with the place and a remedy, if the file cannot be read or is malformed.
    pub fn read(path: &Path) -> Result<Self, String> {
        let name = file_io::shown(path);
        let text = file_io::read_text(path)
            .map_err(|error| format!("{error}; --write-baseline writes a baseline"))?;
        let (mut runs, mut current_file) = (Vec::<(String, Baseline)>::new(), Arc::from(""));
        for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()) {
            FORMAT.accept_json(line).map_err(|why| format!("{name}:{number}:1: {why}"))?;
            match (serde_json::from_str(line), runs.last_mut()) {
                (Ok(Entry::Run { proof, depth, search_steps, remarks, findings, .. }), _) => {
                    let lines = Vec::new();
                    runs.push((
                        proof,
                        Baseline {
                            lines,
                            findings,
                            depth,
                            search_steps,
                            remarks,
                            is_behind: false,
                        },
                    ));
                }
                (Ok(Entry::File { file }), Some(_)) => current_file = file,
                (
                    Ok(Entry::Code { code, starts_function, proof, findings }),
                    Some((_, baseline)),
                ) => {
                    let (row, file) = (Some(baseline.lines.len()), Arc::clone(&current_file));
                    baseline.findings.extend(findings.into_iter().map(|it| Finding { row, ..it }));
                    let line = Line {
                        file,
                        number: 0,
                        text: code,
                        is_in_function: true,
                        starts_function,
                        proof,
                    };
                    baseline.lines.push(line);
                }
                (Err(_), _) | (_, None) => {
                    return Err(format!(
                        "{name}:{number}:1: this is no part of a baseline; write the file again with \
                         --write-baseline"
                    ));
                }
            }
        }
        Ok(Self(runs.into_iter().collect()))
    }
}

impl fmt::Display for BaselineFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut write = |entry: Entry| {
            writeln!(f, "{}", serde_json::to_string(&entry).map_err(|_| fmt::Error)?)
        };
        for (name, Baseline { lines, findings, depth, search_steps, remarks, .. }) in &self.0 {
            let by_row = findings.iter().map(|it| (it.row, Finding { row: None, ..it.clone() }));
            let mut by_row = by_row.into_group_map();
            write(Entry::Run {
                version: FORMAT.version,
                proof: name.clone(),
                depth: *depth,
                search_steps: *search_steps,
                remarks: remarks.clone(),
                findings: by_row.remove(&None).unwrap_or_default(),
            })?;
            for (row, line) in lines.iter().enumerate() {
                if row == 0 || lines[row - 1].file != line.file {
                    write(Entry::File { file: Arc::clone(&line.file) })?;
                }
                let findings = by_row.remove(&Some(row)).unwrap_or_default();
                write(Entry::Code {
                    code: line.text.clone(),
                    starts_function: line.starts_function,
                    proof: line.proof,
                    findings,
                })?;
            }
        }
        Ok(())
    }
}
