// SPDX-License-Identifier: Apache-2.0
//! Converts the results of checks to diagnostics.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};

use lsp_types::{
    Diagnostic, DiagnosticRelatedInformation, DiagnosticSeverity, Location, NumberOrString,
    Position, Range,
};
use plain_text::{readable, to_path};

use crate::events::{Check, Place, Severity};
use crate::places;

/// Diagnostics by the canonical paths of their files.
pub(crate) type ByFile = BTreeMap<PathBuf, Vec<Diagnostic>>;

/// The files that events refer to. Each file is resolved once and read once.
pub(crate) struct Files<'d> {
    directory: &'d Path,
    paths: HashMap<String, PathBuf>,
    lines: HashMap<PathBuf, Vec<String>>,
}

impl<'d> Files<'d> {
    /// `directory` is the base of relative file names.
    pub(crate) fn new(directory: &'d Path) -> Self {
        Self { directory, paths: HashMap::new(), lines: HashMap::new() }
    }

    /// The canonical path for a file name in an event.
    pub(crate) fn path(&mut self, name: &str) -> PathBuf {
        let resolve = || places::canonical(&self.directory.join(to_path(name)));
        self.paths.entry(name.into()).or_insert_with(resolve).clone()
    }

    /// The diagnostic of a check; `None` if the check has no severity or lies in no readable file.
    pub(crate) fn diagnostic(&mut self, check: &Check) -> Option<Diagnostic> {
        let severity = match check.severity? {
            Severity::Violated => DiagnosticSeverity::ERROR,
            Severity::Suspect => DiagnosticSeverity::WARNING,
            Severity::Open => DiagnosticSeverity::INFORMATION,
        };
        let range = self.location(&check.place)?.range;
        let related = check.related.iter().chain(&check.origin).filter_map(|note| {
            let location = self.location(&note.place)?;
            Some(DiagnosticRelatedInformation { location, message: readable(&note.text).into() })
        });
        let mut lines = vec![check.message.clone()];
        lines.extend_from_slice(&check.reproducer);
        Some(Diagnostic {
            range,
            severity: Some(severity),
            code: Some(NumberOrString::String(check.rule.clone())),
            source: Some("cpa-verify".into()),
            message: readable(&lines.join("\n")).into(),
            related_information: Some(related.collect()),
            ..Diagnostic::default()
        })
    }

    /// A place in the units of the protocol; `None` if the place lies in no readable file.
    fn location(&mut self, place: &Place) -> Option<Location> {
        let file = self.path(&place.file);
        let (number, start) = (place.line.checked_sub(1)?, place.column.checked_sub(1)? as usize);
        let lines = self.lines.entry(file.clone()).or_insert_with(|| places::lines(&file));
        let line = lines.get(number as usize)?;
        let position = |count| Position::new(number, places::units_of(line, count));
        let range = Range::new(position(start), position(start + place.length));
        Some(Location::new(places::uri(&file)?, range))
    }
}
