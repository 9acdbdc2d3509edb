// SPDX-License-Identifier: Apache-2.0
//! Line coverage in the tracefile format of LCOV.
//!
//! The count of a line is the number of proofs that may reach it. So 0 is proved, and a hit is not.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::outcome::Outcome;

/// For each line with code in a file, the number of proofs that may reach it.
pub(crate) type Counts = BTreeMap<u32, usize>;

/// The line coverage of a project: for each source file and line, the number of proofs that may
/// reach the line. Proofs without a result are ignored.
pub(crate) fn by_file(outcomes: &[Outcome<'_>]) -> BTreeMap<PathBuf, Counts> {
    let outputs =
        || outcomes.iter().filter_map(|it| Some((&it.proof.directory, it.output.as_ref().ok()?)));
    let mut resolved = BTreeMap::new();
    // Generated code has no file.
    let mut resolve = |directory: &Path, file: &str| {
        let entry = resolved.entry(directory.join(file));
        entry.or_insert_with_key(|path| path.canonicalize().ok()).clone()
    };
    let mut files = BTreeMap::<PathBuf, Counts>::new();
    for (directory, output) in outputs() {
        for line in &output.coverage {
            let Some(path) = resolve(directory, &line.file) else { continue };
            *files.entry(path).or_default().entry(line.line).or_default() +=
                usize::from(line.may_be_reached);
        }
    }
    for (directory, output) in outputs() {
        for body in &output.unreached {
            let Some(path) = resolve(directory, &body.file) else { continue };
            let (Some(&first), Some(&last)) = (body.lines.first(), body.lines.last()) else {
                continue;
            };
            let counts = files.entry(path).or_default();
            // A proof that reaches the function knows better which of its lines have code.
            if counts.range(first..=last).next().is_none() {
                counts.extend(body.lines.iter().map(|&line| (line, 0)));
            }
        }
    }
    files
}

/// The lcov tracefile for the line counts of `files`.
pub(crate) fn lcov(files: &BTreeMap<PathBuf, Counts>) -> String {
    let record = |(path, counts): (&PathBuf, &Counts)| {
        let lines =
            String::from_iter(counts.iter().map(|(line, count)| format!("DA:{line},{count}\n")));
        let hits = counts.values().filter(|&&count| count > 0).count();
        format!("SF:{}\n{lines}LF:{}\nLH:{hits}\nend_of_record\n", path.display(), counts.len())
    };
    files.iter().map(record).collect()
}
