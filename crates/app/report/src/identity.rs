// SPDX-License-Identifier: Apache-2.0
//! What identifies the findings of a run in later ones.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use baseline::{Basis, Finding, Quantity, Ranges, Severity, Site};
use cfa::{FuncId, Span};
use cpa_core::domain::{Known, Origin};
use cpa_core::{Check, CheckKind};
use itertools::Itertools;

use crate::checks::{CheckResult, Status, rule};
use crate::listing::{Listing, with_operators};
use crate::source::{Excerpt, SourceMap, is_word, tokens};
use crate::witness::file_hash;

/// The number of hexadecimal digits of a digest.
const DIGEST_LENGTH: usize = 16;

/// Gives findings their places in a baseline.
pub struct Identities<'s, 'p> {
    sources: &'s SourceMap<'p>,
    listing: &'s Listing,
    /// The names of the local variables of each function.
    locals: HashMap<&'p str, HashSet<&'p str>>,
    /// The number of lines with a check in each function.
    checked_lines: HashMap<Option<FuncId>, usize>,
}

impl<'s, 'p> Identities<'s, 'p> {
    /// Prepares for the findings of a program with these `checks`, including the proved ones.
    pub fn new<'c>(
        sources: &'s SourceMap<'p>,
        listing: &'s Listing,
        checks: impl Iterator<Item = (Span, &'c Excerpt)>,
    ) -> Self {
        let lines = checks.map(|(span, at)| (sources.function_at(span), at.location.line)).unique();
        Self {
            sources,
            listing,
            locals: locals(sources),
            checked_lines: lines.counts_by(|it| it.0),
        }
    }

    /// Completes the [anonymous finding](anonymous_finding) in the `result` of `check`, if it has one. `alarm` has the
    /// values at the check, unless abstract interpretation has proved the check.
    pub fn identify(&self, check: &Check, result: &mut CheckResult, alarm: Option<Known>) {
        let Some(finding) = &mut result.finding else { return };
        // The result may have the kind that a run has observed.
        self.place(finding, &result.source, rule(&check.kind));
        let (checked, func) = (self.sources.checked, self.sources.function_at(check.span));
        // A function body that cannot be parsed is reduced to one such check.
        let stands_for_function = self.checked_lines[&func] == 1
            && matches!(&check.kind, CheckKind::Unsupported(construct) if construct.may_interfere());
        finding.origin = match alarm {
            Some(
                Known::Lost(_, edge) | Known::Access { object: Some(Origin::Allocated(edge)), .. },
            ) => Some(self.digest(checked.edge(edge).span)),
            Some(Known::Access { object: Some(object), .. }) => Some(object.describe(checked)),
            _ => None,
        };
        finding.basis = match alarm {
            _ if stands_for_function => {
                func.map(|func| Basis::Function(self.digest(checked.func(func).span)))
            }
            Some(Known::Access { object: Some(Origin::Allocated(edge)), .. })
                if !finding.known.has_greatest_size() =>
            {
                Some(Basis::Allocation(self.digest(checked.edge(edge).span)))
            }
            _ => None,
        };
    }

    /// The finding for an assumption that the program states.
    pub fn finding_of_assumption(&self, span: Span) -> Finding {
        let basis = Some(Basis::Assumption(self.digest(span)));
        let mut finding = Finding { basis, ..Finding::of_run(Severity::Assumed) };
        self.place(&mut finding, &self.sources.excerpt(span), "assumption");
        finding
    }

    fn place(&self, finding: &mut Finding, operation: &Excerpt, rule: &str) {
        finding.rule = rule.into();
        if let Some(Site { row, tokens, .. }) = self.listing.site(operation, rule) {
            (finding.row, finding.tokens) = (Some(row), tokens);
        }
    }

    /// A digest of the preprocessed tokens of some code. Local variables count by the order in which they
    /// occur there, and not by their names.
    fn digest(&self, span: Span) -> String {
        let lines = self.sources.checked.text(span).lines();
        let text = lines.filter(|line| !line.starts_with('#')).join("\n");
        let function = self.sources.function_at(span).map(|func| self.sources.checked.func(func));
        let locals = function.and_then(|function| self.locals.get(&*function.name));
        let (mut words, mut numbers) = (Vec::new(), HashMap::new());
        for token in with_operators(&text) {
            let word = &text[token.clone()];
            if locals.is_some_and(|all| all.contains(word)) && !is_member(&text, &token) {
                let next = numbers.len();
                words.push(format!("@{}", numbers.entry(word).or_insert(next)));
            } else {
                words.push(word.to_owned());
            }
        }
        file_hash(words.join(" ").as_bytes())[..DIGEST_LENGTH].to_owned()
    }
}

/// The finding for a check with only its severity and its ranges, which suffice for reviews and for the
/// exit code; `None` if the check is proved and not dead. `alarm` is as for [`Identities::identify`].
pub fn anonymous_finding(check: &CheckResult, alarm: Option<Known>) -> Option<Finding> {
    let severity = if check.violation().is_some() {
        Severity::Violated
    } else if check.status.is_dead() {
        Severity::Dead
    } else if check.doubt()?.cause.is_evidence {
        Severity::Suspect
    } else if alarm.is_none() && matches!(check.status, Status::Blocked(_)) {
        Severity::Blocked
    } else {
        Severity::Open
    };
    Some(Finding { known: alarm.map(ranges).unwrap_or_default(), ..Finding::of_run(severity) })
}

/// Sets [`Finding::masked`] for the checks with evidence of a bug that no review accepts.
pub fn count_masked(checks: &mut [CheckResult]) {
    let is_bug = |it: &Finding| it.severity >= Severity::Suspect && it.review.is_none();
    let is_proved = |check: &&CheckResult| matches!(check.status, Status::Proved | Status::Dead);
    let proved_by_function = checks.iter().filter(is_proved).into_group_map_by(|it| &it.function);
    let mut counts = Vec::new();
    for (at, failing) in checks.iter().enumerate() {
        if !failing.finding.iter().any(is_bug) {
            continue;
        }
        let variables = names(&failing.source);
        let proved = proved_by_function.get(&&failing.function).into_iter().flatten();
        let masked = proved.filter(|check| {
            check.source.location > failing.source.location
                && check.category() == failing.category()
                && !names(&check.source).is_disjoint(&variables)
        });
        counts.push((at, masked.map(|check| &check.source.location).sorted().dedup().count()));
    }
    for (at, count) in counts {
        checks[at].finding.iter_mut().for_each(|finding| finding.masked = Some(count));
    }
}

/// The names in an operation, except for those of members and called functions.
fn names(operation: &Excerpt) -> HashSet<&str> {
    let line = &*operation.line;
    let words = tokens(line, operation.range.clone()).into_iter().filter(|word| {
        line[word.clone()].starts_with(|c: char| is_word(c) && !c.is_ascii_digit())
            && !is_member(line, word)
            && !line[word.end..].trim_start().starts_with('(')
    });
    words.map(|word| &line[word]).collect()
}

fn ranges(known: Known) -> Ranges {
    let intervals = match known {
        Known::Nothing | Known::Lost(..) | Known::Race { .. } => Vec::new(),
        Known::Value(value) => vec![(Quantity::Operand, value)],
        Known::Operands([left, right]) => vec![(Quantity::Left, left), (Quantity::Right, right)],
        Known::Index { index, length } => {
            vec![(Quantity::Index, index), (Quantity::Length, length)]
        }
        Known::Room { bytes, room } => vec![(Quantity::Bytes, bytes), (Quantity::Size, room)],
        Known::Access { offset, bytes, size, .. } => {
            vec![(Quantity::Offset, offset), (Quantity::Bytes, bytes), (Quantity::Size, size)]
        }
    };
    Ranges::new(intervals.into_iter().map(|(quantity, it)| (quantity, it.low, it.high)))
}

/// Whether a word follows `.` or `->`.
fn is_member(text: &str, word: &Range<usize>) -> bool {
    let before = text[..word.start].trim_end();
    before.ends_with('.') || before.ends_with("->") && !before.ends_with("-->")
}

/// For each function, the names of its parameters and local variables, static or not.
fn locals<'p>(sources: &SourceMap<'p>) -> HashMap<&'p str, HashSet<&'p str>> {
    let (checked, mut names) = (sources.checked, HashMap::<&str, HashSet<&str>>::new());
    let variables = checked.module.vars.iter().filter(|var| !var.temporary).map(|var| &var.name);
    for name in variables.chain(checked.module.objects.iter().map(|object| &object.name)) {
        // The name is qualified by its function, and may have a number or a member after it.
        if let Some((function, own)) = name.split_once("::") {
            names.entry(function).or_default().extend(own.split(|c| !is_word(c)).next());
        }
    }
    names
}
