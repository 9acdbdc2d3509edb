// SPDX-License-Identifier: Apache-2.0
//! The latest results of one program, indexed by line so that a hover is a lookup.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use crate::diagnostics::{ByFile, Files};
use crate::events::{Check, LineStates, Place, State};
use crate::hover;

/// Items by the canonical path of their file, and by their line from 1.
type ByLine<T> = HashMap<PathBuf, HashMap<u32, Vec<T>>>;

#[derive(Default)]
pub(crate) struct Results {
    /// The source file for which the program was verified, as the editor names the file.
    pub(crate) source: PathBuf,
    pub(crate) diagnostics: ByFile,
    pub(crate) checks: ByLine<Check>,
    /// Whether `checks` holds the results of a completed run.
    pub(crate) is_final: bool,
    pub(crate) states: ByLine<State>,
    /// Why no states have arrived; `None` once some have.
    pub(crate) why_no_states: Option<String>,
}

impl Results {
    /// Replaces the checks and their diagnostics. File names are relative to `directory`.
    pub(crate) fn set_checks(&mut self, checks: Vec<Check>, directory: &Path) {
        let mut files = Files::new(directory);
        self.checks.clear();
        self.diagnostics.clear();
        for mut check in checks {
            // Generated code, such as the driver of a library, has no file in which to show a finding.
            if check.severity.is_some() && !files.path(&check.place.file).exists() {
                let file = plain_text::from_os(&self.source);
                check.place = Place { file, line: 1, column: 1, length: 0 };
            }
            let file = files.path(&check.place.file);
            if let Some(diagnostic) = files.diagnostic(&check) {
                self.diagnostics.entry(file.clone()).or_default().push(diagnostic);
            }
            self.checks.entry(file).or_default().entry(check.place.line).or_default().push(check);
        }
    }

    /// Replaces the states. File names are relative to `directory`.
    pub(crate) fn set_states(&mut self, lines: Vec<LineStates>, directory: &Path) {
        let mut files = Files::new(directory);
        self.states.clear();
        self.why_no_states = None;
        for LineStates { file, line, states } in lines {
            let of_file = self.states.entry(files.path(&file)).or_default();
            of_file.entry(line).or_default().extend(states);
        }
    }

    /// Whether a file has checks or states in these results.
    pub(crate) fn covers(&self, file: &Path) -> bool {
        self.checks.contains_key(file) || self.states.contains_key(file)
    }

    /// The text of a hover at a line, from 1; `None` if there is nothing to say.
    pub(crate) fn hover(&self, file: &Path, line: u32, variable: Option<&str>) -> Option<String> {
        let mut paragraphs = Vec::new();
        let states = self.states.get(file).and_then(|lines| lines.get(&line));
        if let (Some(variable), Some(states)) = (variable, states) {
            paragraphs.extend(hover::values(variable, states));
        }
        if let Some(checks) = self.checks.get(file).and_then(|lines| lines.get(&line)) {
            paragraphs.extend(hover::checks(checks));
            if !self.is_final {
                paragraphs.push("These results are from an unfinished run.".into());
            }
            if let (Some(_), None, Some(why)) = (variable, states, &self.why_no_states) {
                paragraphs.push(format!("No values of variables: {why}."));
            }
        }
        (!paragraphs.is_empty()).then(|| plain_text::readable(&paragraphs.join("\n\n")).into())
    }
}
