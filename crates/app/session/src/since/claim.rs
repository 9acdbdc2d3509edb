// SPDX-License-Identifier: Apache-2.0
//! What a program tells its project about a change, to get a share of the time.

use std::collections::BTreeSet;

use baseline::{Baseline, Correspondence, Line, is_auxiliary};
use itertools::Itertools;
use project::{Claim, Profile};
use report::change::Place;

use crate::Session;
use crate::old_version::OldVersion;

/// The profile of a `session` that has ended with this `baseline`.
pub(crate) fn profile_of(session: &Session, baseline: &Baseline) -> Profile {
    let bodies = session.code.bodies(&session.input);
    let mut uncalled = BTreeSet::from_iter(bodies.values());
    for (_, name) in bodies.iter().filter(|&(&row, _)| baseline.lines[row].is_in_function) {
        uncalled.remove(name);
    }
    let ledger = session.monitor.ledger();
    let reports = || ledger.iter().flat_map(|it| &it.campaign.report);
    let coverage = reports().flat_map(|it| &it.coverage);
    let mut inputs =
        reports().flat_map(|it| &it.corpus).filter(|it| !it.is_disturbed() && !it.is_varied());
    let of_text = profile_of_text(session);
    Profile {
        uncalled: uncalled.into_iter().cloned().collect(),
        reached: coverage.filter(|it| it.is_entered).map(|it| it.name.to_string()).collect(),
        is_clean: baseline.is_clean(),
        takes_input: of_text.takes_input || !inputs.all_equal(),
        ..of_text
    }
}

/// What is known of the program of a `session` without a run.
pub(super) fn profile_of_text(session: &Session) -> Profile {
    let files = BTreeSet::from_iter(session.code.files());
    let is_test = files.iter().any(|it| it.ends_with(".c") && is_auxiliary(it.as_ref()));
    let has_driver = session.input.driver.is_some();
    Profile {
        files,
        has_driver,
        takes_input: has_driver || !is_test,
        is_unit_test: session.request.tests.unit_test,
        ..Profile::default()
    }
}

/// The profile of the program of a `session` after one run, if it is a unit test.
pub(super) fn profile_of_unit_test(session: &Session) -> Option<Profile> {
    let profile = Some(profile_of_text(session)).filter(|it| it.is_unit_test)?;
    Some(Profile { reached: session.reached_functions()?, is_only_run: true, ..profile })
}

/// Leaves the files of the program of `session` in the cache, unless that has the profile of a run.
pub(super) fn keep_files(session: &Session) {
    let program = session.program_key();
    if let Some(cache) = &session.request.cache
        && cache.profile(&program).is_none_or(|it| it.is_only_read)
    {
        cache.keep_profile(&program, &Profile { is_only_read: true, ..profile_of_text(session) });
    }
}

/// The claim of the program of `session`, which has this `profile`, for the change since the `old` version.
pub(super) fn of(session: &Session, profile: &Profile, old: &OldVersion) -> Claim {
    let (lines, bodies) = (&session.code.listing.lines, session.code.bodies(&session.input));
    let baseline = Baseline { lines: old.code.listing.lines.clone(), ..Baseline::default() };
    let correspondence = Correspondence::between(&baseline, lines);
    let place = |row: usize| Place { file: lines[row].file.to_string(), line: lines[row].number };
    let affected = session.affected_rows(&correspondence, old);
    let in_bodies = affected.iter().filter_map(|&row| Some((place(row), &**bodies.get(&row)?)));
    let mut claim = profile.claim(correspondence.changed_rows().map(place).collect(), in_bodies);
    let functions = BTreeSet::from_iter(affected.iter().filter_map(|row| bodies.get(row)));
    let unnamed =
        BTreeSet::from_iter(functions.into_iter().filter(|name| !may_be_called(session, name)));
    let unused =
        affected.iter().filter(|row| bodies.get(row).is_some_and(|it| unnamed.contains(it)));
    claim.unused = unused.map(|&row| place(row)).collect();
    // A changed declaration is analysed with any of its uses, so it stands for them all.
    let declared = correspondence.declared_names(|row| bodies.contains_key(&row));
    let declared = declared.map(|(row, name)| (name, row)).into_group_map();
    for &row in &affected {
        let used = Vec::from_iter(lines[row].tokens().filter_map(|it| declared.get(it)).flatten());
        if !used.is_empty()
            && !claim.changed.contains(&place(row))
            && claim.in_use.remove(&place(row))
        {
            claim.in_use.extend(used.into_iter().map(|&row| place(row)));
        }
    }
    Claim { is_strict: claim.is_strict || session.request.strict, ..claim }
}

/// Whether the function with this `name` may be an entry, or is named outside its own declarations.
fn may_be_called(session: &Session, name: &str) -> bool {
    let (input, lines) = (&session.input, &session.code.listing.lines);
    let has_use = |(row, line): (usize, &Line)| {
        let is_code = session.code.bodies(input).get(&row).is_some_and(|owner| owner != name)
            || line.text.starts_with('#')
            || line.text.ends_with('\\');
        let pairs = || line.tokens().chain([""]).tuple_windows();
        line.text.contains(name)
            && pairs().any(|(token, next)| token == name && (is_code || next != "("))
    };
    let is_entry = [&*input.options.entry, c_harness::FUZZ_TARGET].contains(&name);
    is_entry
        || input.driver.as_ref().is_some_and(|it| it.called.iter().any(|it| **it == *name))
        || lines.iter().enumerate().any(has_use)
}
