// SPDX-License-Identifier: Apache-2.0
//! The lines on which a change may have an effect. Elsewhere the proofs of the old version still hold, so only the
//! heuristics of an analysis can lose them. Among these lines, the [slices](super::slice) of both versions tell those
//! that the changed values reach.

use std::cell::OnceCell;
use std::collections::{BTreeSet, HashSet};
use std::ops::Range;

use baseline::{Correspondence, Finding, Influence, Line};
use cfa::{Behaviour, Category, CheckedModule, Fault, FuncId, PointId, Span};
use cfa_analysis::CallGraph;
use itertools::Itertools;
use report::Listing;

use super::slice::Slice;
use crate::ledger::Ledger;
use crate::old_version::OldVersion;
use crate::session::Session;
use crate::version;

/// The faults that depend on the release of an object.
const OF_LIFETIME: [Fault; 3] = [Fault::UseAfterFree, Fault::DoubleFree, Fault::InvalidFree];

/// How far the effects of a change reach. In each field, `None` stands for all rows.
pub(super) struct Reach<'a> {
    /// The rows that the change may influence.
    possible: Option<BTreeSet<usize>>,
    slice: Option<Slice>,
    old: &'a OldVersion,
    /// The rows of the old version that are edited or deleted, or expand otherwise.
    old_changed: BTreeSet<usize>,
    old_slice: OnceCell<Option<Slice>>,
}

impl<'a> Reach<'a> {
    /// That of the change from the `old` version to the one that the `session` has in its `ledger`.
    pub(super) fn new(session: &Session, old: &'a OldVersion, ledger: &Ledger) -> Self {
        let (checked, listing) = (ledger.loaded.checked(), &*ledger.listing);
        let Session { request, input, config, .. } = session;
        let correspondence = Correspondence::between(&old.result.baseline, &listing.lines);
        let changed = session.affected_rows(&correspondence, old);
        // A leak is charged to its allocation, which may precede the change.
        let is_local = !changed.is_empty()
            && input.property.faults.iter().all(|it| it.category() != Category::Leaks)
            && old.settings == version::settings(request, input, config);
        let is_reworded = without_strings(&old.result.baseline.lines)
            .eq(without_strings(&listing.lines))
            && correspondence.changed_rows().eq(changed.iter().copied());
        let possible = || {
            let messages = is_reworded.then(|| messages(checked, listing, &changed)).flatten();
            messages.or_else(|| rows_after(checked, listing, &changed))
        };
        // The old version shows what a deletion has removed.
        let mut seeds = changed.clone();
        correspondence.rows_beside_deletions().for_each(|row| _ = seeds.remove(&row));
        let ancestors = seeds.iter().filter_map(|&row| correspondence.old_row(row));
        let old_changed = correspondence.removed_rows().chain(ancestors);
        Self {
            possible: (is_local && !correspondence.removes_declaration()).then(possible).flatten(),
            slice: is_local.then(|| Slice::of(checked, listing, &seeds)).flatten(),
            old,
            old_changed: old_changed.filter(|&row| row < old.code.listing.lines.len()).collect(),
            old_slice: OnceCell::new(),
        }
    }

    /// The influence on the check of a `finding`, which was proved at `old_row`. Without `may_lower`, the slice of the
    /// old version is taken to contain it.
    pub(super) fn on(&self, finding: &Finding, old_row: usize, may_lower: bool) -> Influence {
        let Some(row) = finding.row else { return Influence::Direct };
        if self.possible.as_ref().is_some_and(|rows| !rows.contains(&row)) {
            return Influence::None;
        }
        let is_of_lifetime = OF_LIFETIME.iter().any(|fault| fault.name() == finding.rule);
        let contains = |slice: &Option<Slice>, row: usize| {
            slice.as_ref().is_none_or(|it| it.rows.contains(&row) || it.releases && is_of_lifetime)
        };
        let old_slice =
            || Slice::of(self.old.loaded()?.checked(), &self.old.code.listing, &self.old_changed);
        if contains(&self.slice, row)
            || !may_lower
            || contains(self.old_slice.get_or_init(old_slice), old_row)
        {
            return Influence::Direct;
        }
        Influence::Indirect
    }
}

fn without_strings(lines: &[Line]) -> impl Iterator<Item = &str> {
    lines.iter().flat_map(Line::tokens).filter(|token| !token.starts_with('"'))
}

/// The rows of the statements that contain the `changed` rows, if each is only a call of a function such as `printf`.
fn messages(
    checked: &CheckedModule,
    listing: &Listing,
    changed: &BTreeSet<usize>,
) -> Option<BTreeSet<usize>> {
    let calls = checked.calls.iter().filter(|(.., span)| checked.is_users(*span));
    let calls =
        Vec::from_iter(calls.map(|(name, _, span)| (name, *span, listing.rows_of(checked, *span))));
    let is_message = |name: &str, span: Span, rows: Range<usize>| {
        let tokens = Vec::from_iter(listing.lines[rows].iter().flat_map(Line::tokens));
        let before = checked.text(Span { start: 0, end: span.start, ..span }).trim_end();
        c_libc::names::is_side_effect_free(name)
            && checked
                .find_func(name)
                .is_none_or(|it| checked.func(it).body.is_none() || checked.module.is_model(it))
            && before.ends_with([';', '{', '}'])
            && tokens.first() == Some(&name)
            && tokens.iter().positions(|&it| it == ";").eq([tokens.len() - 1])
            && !tokens.contains(&"=")
    };
    let mut all = BTreeSet::new();
    for row in changed {
        let here = calls.iter().filter(|(.., rows)| rows.contains(row));
        let (name, span, rows) = here.unique_by(|(_, span, _)| *span).exactly_one().ok()?;
        is_message(name, *span, rows.clone()).then(|| all.extend(rows.clone()))?;
    }
    Some(all)
}

/// The rows that an execution may get to once it has entered a function with one of the `changed` rows.
fn rows_after(
    checked: &CheckedModule,
    listing: &Listing,
    changed: &BTreeSet<usize>,
) -> Option<BTreeSet<usize>> {
    let CheckedModule { module, flow, .. } = checked;
    let mut calls = checked.calls.iter();
    let has_hidden_flow = module.has_threads()
        || !checked.unsupported.is_empty()
        || calls.any(|(name, ..)| module.has_behaviour(name, Behaviour::InstallsHandler));
    if has_hidden_flow || changed.iter().any(|&row| !listing.lines[row].is_in_function) {
        return None;
    }
    let body = |func: FuncId| {
        let span = Some(checked.func(func))
            .filter(|it| it.body.is_some() && checked.is_users(it.span))
            .map(|it| it.span);
        span.map(|span| listing.rows_of_function(checked, span)).unwrap_or_default()
    };
    let is_edited = |&func: &FuncId| body(func).iter().any(|row| changed.contains(row));
    let edited = Vec::from_iter((0..module.funcs.len()).map(FuncId::new).filter(is_edited));
    let exit = |func: FuncId| checked.func(func).body.map(|body| PointId::from(body.exit));
    let returns =
        flow.calls().filter_map(|(call, callee)| Some((exit(callee)?, call.dst))).into_group_map();
    let successors = |point: PointId| {
        flow.leaving(point)
            .map(|link| link.dst)
            .chain(returns.get(&point).into_iter().flatten().copied())
    };
    // A function that is entered later returns only to its own call, so it is not followed to its other callers.
    let points = cfa::reachable(edited.iter().filter_map(|&func| checked.entry(func)), successors);
    let later =
        flow.calls().filter(|(call, _)| points.contains(&call.src)).map(|(_, callee)| callee);
    let functions = CallGraph::of_checked(checked).reachable(later.chain(edited));
    let operations = points
        .iter()
        .flat_map(|&point| flow.leaving(point))
        .map(|link| checked.edge(link.edge).span);
    // The edges that end a function have its whole span.
    let whole = HashSet::<Span>::from_iter(module.funcs.iter().map(|func| func.span));
    let operations =
        operations.filter(|span| checked.is_users(*span) && !whole.contains(span)).unique();
    let rows = operations.flat_map(|span| listing.rows_of(checked, span));
    Some(rows.chain(functions.into_iter().flat_map(body)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROGRAM: &str = r#"int printf(const char *, ...), size, table[4];
        void show(const char *text) { size = text[0]; }
        int early(void) { return table[size]; }
        int both(void) { return table[size]; }
        int late(void) { return table[size]; }
        void usage(void) {
          printf("a"
                 "b");
          size = printf("c");
          show("d");
        }
        int main(void) {
          early();
          both();
          table[size] = 1;
          usage();
          both();
          late();
          return table[size];
        }"#;

    type Analysis = fn(&CheckedModule, &Listing, &BTreeSet<usize>) -> Option<BTreeSet<usize>>;

    fn lines(analysis: Analysis, changed_line: usize) -> Option<Vec<usize>> {
        let source = cfa::Source { name: "a.c".into(), text: PROGRAM.into() };
        let loaded = cfa_c::load_module(&[source], &Default::default()).unwrap();
        let mut listing = Listing::default();
        listing.add_file("a.c", "a.c", PROGRAM);
        listing.complete(loaded.checked(), std::iter::empty());
        let rows = analysis(loaded.checked(), &listing, &[changed_line - 1].into())?;
        Some(rows.into_iter().map(|row| row + 1).collect())
    }

    #[test]
    fn an_edit_influences_what_may_run_after_it() {
        let influenced = lines(rows_after, 9).unwrap();
        assert!([2, 4, 5, 7, 9, 19].iter().all(|line| influenced.contains(line)), "{influenced:?}");
        assert!([3, 15].iter().all(|line| !influenced.contains(line)), "{influenced:?}");
        assert_eq!(lines(rows_after, 1), None);
    }

    #[test]
    fn a_message_influences_only_its_statement() {
        assert_eq!([8, 9, 10].map(|line| lines(messages, line)), [Some(vec![7, 8]), None, None]);
    }
}
