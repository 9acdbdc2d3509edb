// SPDX-License-Identifier: Apache-2.0
//! Line coverage in the tracefile format of LCOV.
//!
//! The count of a line is the number of proofs that may reach it. So 0 is proved, and a hit is not.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use report::lcov::FileCoverage;

use crate::outcome::Outcome;

/// The line coverage of a project: for each source file and line, the number of proofs that may
/// reach the line. Proofs without a result are ignored.
pub(crate) fn by_file(outcomes: &[Outcome<'_>]) -> BTreeMap<PathBuf, FileCoverage> {
    let outputs =
        || outcomes.iter().filter_map(|it| Some((&it.proof.directory, it.output.as_ref().ok()?)));
    let mut resolved = BTreeMap::new();
    // Generated code has no file.
    let mut resolve = |directory: &Path, file: &str| {
        let entry = resolved.entry(directory.join(plain_text::to_path(file)));
        entry.or_insert_with_key(|path| path.canonicalize().ok()).clone()
    };
    let mut files = BTreeMap::<PathBuf, FileCoverage>::new();
    for (directory, output) in outputs() {
        for line in &output.coverage {
            let Some(path) = resolve(directory, &line.file) else { continue };
            let (file, count) = (files.entry(path).or_default(), usize::from(line.may_be_reached));
            *file.lines.entry(line.line).or_default() += count;
            for name in &line.functions {
                *file.functions.entry((line.line, name.clone())).or_default() += count;
            }
        }
    }
    for (directory, output) in outputs() {
        for body in &output.unreached {
            let Some(path) = resolve(directory, &body.file) else { continue };
            let (Some(&first), Some(&last)) = (body.lines.first(), body.lines.last()) else {
                continue;
            };
            let counts = &mut files.entry(path).or_default().lines;
            // A proof that reaches the function knows better which of its lines have code.
            if counts.range(first..=last).next().is_none() {
                counts.extend(body.lines.iter().map(|&line| (line, 0)));
            }
        }
    }
    files
}

/// The lcov tracefile for the line counts of `files`.
pub(crate) fn lcov(files: &BTreeMap<PathBuf, FileCoverage>) -> String {
    files.iter().map(|(path, file)| file.record(path)).collect()
}
