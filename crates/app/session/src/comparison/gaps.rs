// SPDX-License-Identifier: Apache-2.0
//! What keeps a comparison from passing although no check is worse: new assumptions, and lines that no analysis has seen.

use std::collections::BTreeSet;

use baseline::{Correspondence, Line};
use report::change::{Place, unanalysed};
use report::{Summary, VerdictLine};

use crate::ledger::Ledger;
use crate::old_version::{OldVersion, Since};
use crate::session::Session;

impl Session {
    /// Adds to the change in `summary` what the comparison with a revision has left out.
    pub(super) fn add_gaps(&self, summary: &mut Summary, ledger: &Ledger) {
        let (Some(change), Some(since)) = (&mut summary.change, &self.since) else { return };
        change.files = self.code.files();
        if let Some(lines) = &mut change.lines {
            let (bodies, listing) = (self.code.bodies(&self.input), &ledger.listing.lines);
            let (in_bodies, declarations): (Vec<usize>, Vec<_>) =
                change.edited.iter().partition(|row| bodies.contains_key(row));
            // The first lines of a head lie before the span of its function.
            let is_analysed = |row: usize| {
                let own = bodies.range(row..).take_while(|&(_, name)| *name == bodies[&row]);
                own.take_while(|(it, _)| listing[**it].file == listing[row].file)
                    .any(|(&it, _)| listing[it].is_in_function)
            };
            let mut rows = Vec::from_iter(in_bodies.iter().map(|&row| (row, is_analysed(row))));
            // A declaration or a macro is analysed where it is used.
            if let Since::Changed(old) = since
                && !declarations.is_empty()
            {
                let affected = self
                    .affected_rows(&Correspondence::between(&old.result.baseline, listing), old);
                let uses =
                    affected.difference(&change.edited).filter(|row| bodies.contains_key(row));
                let is_analysed = uses.map(|&row| listing[row].is_in_function).max();
                rows.extend(declarations.iter().filter_map(|&row| Some((row, is_analysed?))));
            }
            for (row, is_analysed) in rows {
                let places =
                    if is_analysed { &mut lines.analysed } else { &mut lines.not_analysed };
                places
                    .push(Place { file: listing[row].file.to_string(), line: listing[row].number });
            }
            // A program is all that its user has asked about, but any function of a library may have callers.
            let places = Vec::from_iter(lines.not_analysed.iter().map(Place::to_string));
            if self.input.driver.is_some() && !self.request.in_project && !places.is_empty() {
                change.leave_incomplete(
                    unanalysed(&places),
                    "check those functions with a harness or with --function.",
                );
            }
        }
        if let Since::Changed(old) = since {
            change.add_demands(self.grown_preconditions(old));
            change.add_demands(new_undefined_functions(old, ledger));
        }
        let is_proved = summary.verdict == VerdictLine::True;
        if let Some(doubt) =
            self.doubt.as_ref().filter(|it| !(it.is_about_old_version && is_proved))
        {
            change.leave_incomplete(doubt.reason.clone(), &doubt.remedy);
        }
    }

    fn grown_preconditions(&self, old: &OldVersion) -> Vec<String> {
        let Some((new, old)) = self.input.driver.as_ref().zip(old.input.driver.as_ref()) else {
            return Vec::new();
        };
        let advised =
            |text| format!("{text}; if its callers keep to that, state it with cpa_requires");
        new.demands.grown_since(&old.demands).into_iter().map(advised).collect()
    }
}

/// The functions without a body that the project declares and only the new version calls, if they get a pointer or
/// if a changed file defines them. Any other such function is an input.
fn new_undefined_functions(old: &OldVersion, ledger: &Ledger) -> Vec<String> {
    let (checked, listing) = (ledger.loaded.checked(), &ledger.listing);
    let may_call = |line: &&Line| {
        line.is_in_function || line.text.starts_with('#') || line.text.ends_with('\\')
    };
    let old_lines = old.result.baseline.lines.iter().filter(may_call);
    let mentioned = BTreeSet::from_iter(old_lines.flat_map(Line::tokens));
    let written = BTreeSet::from_iter(listing.lines.iter().flat_map(Line::tokens));
    let is_new = |name: &&str| {
        let mut declarations = checked.module.funcs.iter().filter(|it| *it.name == **name);
        (checked.drafts.contains_key(*name) || old.defined_elsewhere.contains(*name))
            && written.contains(name)
            && !mentioned.contains(name)
            && declarations.all(|it| listing.row(&checked.location(it.span)).is_some())
    };
    let sentence = |name| {
        format!(
            "'{name}' has no body, and is taken to be correct; add the file that defines it, or describe it with --specifications"
        )
    };
    checked.undefined.iter().map(|name| &**name).filter(is_new).map(sentence).collect()
}
