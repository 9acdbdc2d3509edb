// SPDX-License-Identifier: Apache-2.0
//! The lines on which a change may have an effect. Elsewhere the proofs of the old version still hold, so only the
//! heuristics of an analysis can lose them.

use std::collections::{BTreeSet, HashSet};
use std::ops::Range;

use baseline::{Correspondence, Line};
use cfa::{Behaviour, Category, CheckedModule, FuncId, PointId, Span};
use cfa_analysis::CallGraph;
use itertools::Itertools;
use report::Listing;

use crate::ledger::Ledger;
use crate::old_version::OldVersion;
use crate::session::Session;
use crate::version;

impl Session {
    /// The rows that the change since the `old` version may influence; `None` if that may be any.
    pub(super) fn influence(&self, old: &OldVersion, ledger: &Ledger) -> Option<BTreeSet<usize>> {
        let (checked, listing) = (ledger.loaded.checked(), &*ledger.listing);
        let correspondence = Correspondence::between(&old.result.baseline, &listing.lines);
        let changed = self.affected_rows(&correspondence, old);
        // A leak is charged to its allocation, which may precede the change.
        if changed.is_empty()
            || self.input.property.faults.iter().any(|it| it.category() == Category::Leaks)
            || correspondence.removes_declaration()
            || old.settings != version::settings(&self.request, &self.input, &self.config)
        {
            return None;
        }
        let is_reworded = without_strings(&old.result.baseline.lines)
            .eq(without_strings(&listing.lines))
            && correspondence.changed_rows().eq(changed.iter().copied());
        let messages = is_reworded.then(|| messages(checked, listing, &changed)).flatten();
        messages.or_else(|| rows_after(checked, listing, &changed))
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
