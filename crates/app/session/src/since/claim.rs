// SPDX-License-Identifier: Apache-2.0
//! What a program tells its project about a change, to get a share of the time.

use std::collections::BTreeSet;

use baseline::{Baseline, Correspondence, Line, Revision, Status};
use itertools::Itertools;
use plain_text::to_path;
use project::Claim;
use report::Listing;
use report::change::Place;
use serde::{Deserialize, Serialize};

use crate::Session;
use crate::old_version::OldVersion;

/// What a run has shown of the functions of a program. It mostly holds for later versions too.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Profile {
    /// The functions that the program never calls.
    uncalled: BTreeSet<String>,
    /// Those that a test case has entered.
    reached: BTreeSet<String>,
    /// Whether all checks are proved or reviewed.
    is_clean: bool,
}

impl Profile {
    /// The profile of a `session` that has ended with this `baseline`.
    pub(crate) fn of(session: &Session, baseline: &Baseline) -> Self {
        let bodies = session.code.bodies(&session.input);
        let mut uncalled = BTreeSet::from_iter(bodies.values());
        for (_, name) in bodies.iter().filter(|&(&row, _)| baseline.lines[row].is_in_function) {
            uncalled.remove(name);
        }
        let ledger = session.monitor.ledger();
        let coverage = ledger.iter().flat_map(|it| &it.campaign.report).flat_map(|it| &it.coverage);
        Self {
            uncalled: uncalled.into_iter().cloned().collect(),
            reached: coverage.filter(|it| it.is_entered).map(|it| it.name.to_string()).collect(),
            is_clean: baseline.is_clean(),
        }
    }

    /// The claim of the program of `session`, given the `old_lines`. The `old` version is needed only if a macro may differ.
    pub(super) fn claim(
        &self,
        session: &Session,
        old_lines: Vec<Line>,
        old: Option<&OldVersion>,
    ) -> Claim {
        let (lines, bodies) = (&session.code.listing.lines, session.code.bodies(&session.input));
        let baseline = Baseline { lines: old_lines, ..Baseline::default() };
        let correspondence = Correspondence::between(&baseline, lines);
        let place =
            |row: usize| Place { file: lines[row].file.to_string(), line: lines[row].number };
        let affected = match old {
            Some(old) => session.affected_rows(&correspondence, old),
            None => correspondence.affected_rows(),
        };
        let affected = affected.into_iter().filter_map(|row| Some((row, bodies.get(&row)?)));
        let in_use = Vec::from_iter(affected.filter(|(_, name)| !self.uncalled.contains(*name)));
        Claim {
            changed: correspondence.changed_rows().map(place).collect(),
            in_use: in_use.iter().map(|&(row, _)| place(row)).collect(),
            reached: in_use.iter().filter(|(_, name)| self.reached.contains(*name)).count(),
            is_strict: self.is_clean || session.request.strict,
            ..Claim::default()
        }
    }
}

/// The lines that the `revision` has in place of the `new` ones, if they differ only in code without directives. That
/// spares a program which is left out from reading its old version.
pub(super) fn plainly_edited(new: &[Line], revision: &Revision) -> Option<Vec<Line>> {
    let directives = |lines: &[Line]| {
        let continued =
            lines.iter().tuple_windows().filter(|(before, _)| before.text.ends_with('\\'));
        let all = lines
            .iter()
            .filter(|it| it.text.starts_with('#'))
            .chain(continued.map(|(_, line)| line));
        Vec::from_iter(all.map(|it| it.text.clone()))
    };
    let (mut old, mut differs) = (Vec::new(), false);
    for lines in new.chunk_by(|one, other| one.file == other.file) {
        let (name, mut listing) = (&*lines[0].file, Listing::default());
        let path = to_path(name).canonicalize().unwrap_or_default();
        match revision.changes().iter().find(|it| it.path == path) {
            None => old.extend_from_slice(lines),
            Some(file) if file.status == Status::Modified => {
                listing.add_file(name, name, &revision.old_text(&path)?);
                if directives(&listing.lines) != directives(lines) {
                    return None;
                }
                differs |=
                    listing.lines.iter().map(|it| &it.text).ne(lines.iter().map(|it| &it.text));
                old.append(&mut listing.lines);
            }
            Some(_) => return None,
        }
    }
    differs.then_some(old)
}
