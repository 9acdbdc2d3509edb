// SPDX-License-Identifier: Apache-2.0
//! What identifies the findings of a run in later ones.

use std::collections::{BTreeMap, HashMap, HashSet, btree_map};
use std::ops::Range;
use std::sync::Arc;

use baseline::{Basis, Finding, Line, Quantity, Ranges, Repetition, Severity};
use cfa::{FuncId, Span};
use cpa_core::CheckKind;
use cpa_core::domain::{Known, Origin};
use itertools::Itertools;

use crate::checks::{CheckResult, Status};
use crate::source::{Excerpt, SourceMap, is_word, tokens};
use crate::witness::file_hash;

/// The number of hexadecimal digits of a digest.
const DIGEST_LENGTH: usize = 16;

const OPERATORS: [&str; 21] = [
    "->", "++", "--", "<<", ">>", "<=", ">=", "==", "!=", "&&", "||", "+=", "-=", "*=", "/=", "%=",
    "&=", "|=", "^=", "<<=", ">>=",
];

/// The name of a file, the function, and the number of a line.
type Place = (String, Option<FuncId>, u32);

/// Computes the baseline findings of a program's checks, which identify a check by its function and
/// source text rather than by its line number.
pub struct Identities<'s, 'p> {
    sources: &'s SourceMap<'p>,
    /// The local variables of each function, each with its number in the order of their first occurrence.
    locals: HashMap<FuncId, HashMap<&'p str, usize>>,
    /// All lines with a check.
    lines: BTreeMap<Place, Arc<str>>,
    /// How a baseline identifies each line with a check, for the functions that have a finding.
    identified: HashMap<Place, (Line, Repetition)>,
}

impl<'s, 'p> Identities<'s, 'p> {
    /// Indexes the source lines of `checks`, which must list all checks of the program, including
    /// the proved ones.
    pub fn new<'c>(
        sources: &'s SourceMap<'p>,
        checks: impl Iterator<Item = (Span, &'c Excerpt)>,
    ) -> Self {
        // An access has several checks.
        let checks = checks.dedup_by(|(one, _), (other, _)| one == other);
        let lines = checks.map(|(span, at)| (place(sources, span, at), Arc::clone(&at.line)));
        Self {
            sources,
            locals: locals(sources),
            lines: lines.collect(),
            identified: HashMap::new(),
        }
    }

    /// The findings for `check`, whose `span` was given to the constructor. A proved check has
    /// none. Any other check has one, or one for each of the `calls` of its function for which it
    /// is not proved. `alarm` has the values at the check, unless abstract interpretation has
    /// proved the check.
    pub fn findings(
        &mut self,
        span: Span,
        check: &CheckResult,
        calls: &[Span],
        alarm: Option<Known>,
    ) -> Vec<Finding> {
        let Some(anonymous) = anonymous_finding(check, alarm) else { return Vec::new() };
        let place = place(self.sources, span, &check.source);
        if !self.identified.contains_key(&place) {
            self.identify_function(&place);
        }
        let (line, repetition) = self.identified[&place].clone();
        let (tokens, rule) = (operation(&check.source), check.rule().to_owned());
        let basis = match alarm {
            _ if self.stands_for_function(check, &place) => {
                let definition = |func| self.sources.checked.func(func).span;
                place.1.map(|func| Basis::Function(self.digest(definition(func))))
            }
            Some(Known::Access { object: Some(Origin::Allocated(edge)), .. })
                if !anonymous.known.has_greatest_size() =>
            {
                Some(Basis::Allocation(self.digest(self.sources.checked.edge(edge).span)))
            }
            _ => None,
        };
        let finding = Finding { line, repetition, tokens, rule, basis, ..anonymous };
        if calls.is_empty() {
            return vec![finding];
        }
        let for_call = |&span: &Span| {
            let call = self.sources.excerpt(span);
            let line = self.line(&self::place(self.sources, span, &call), &call.line);
            Finding { call: Some(line), ..finding.clone() }
        };
        calls.iter().map(for_call).collect()
    }

    /// The finding for an assumption that the program states.
    pub fn finding_of_assumption(&self, span: Span) -> Finding {
        let call = self.sources.excerpt(span);
        Finding {
            line: self.line(&place(self.sources, span, &call), &call.line),
            tokens: operation(&call),
            rule: "assumption".into(),
            basis: Some(Basis::Assumption(self.digest(span))),
            ..Finding::of_run(Severity::Assumed)
        }
    }

    /// Whether `check` belongs to a construct that may do anything, and is on the only line of its
    /// function that has checks. A function body that cannot be parsed is reduced to such a check.
    fn stands_for_function(&self, check: &CheckResult, (file, func, _): &Place) -> bool {
        matches!(&check.kind, CheckKind::Unsupported(construct) if construct.may_interfere())
            && self.lines_of(file, *func).nth(1).is_none()
    }

    /// The lines of a function that have a check.
    fn lines_of(&self, file: &str, func: Option<FuncId>) -> btree_map::Range<'_, Place, Arc<str>> {
        self.lines.range((file.to_owned(), func, 0)..=(file.to_owned(), func, u32::MAX))
    }

    /// A digest of the preprocessed tokens of some code. Local variables count by the order in which they
    /// occur there, and not by their names.
    fn digest(&self, span: Span) -> String {
        let lines = self.sources.checked.text(span).lines();
        let text = lines.filter(|line| !line.starts_with('#')).join("\n");
        let locals = self.sources.function_at(span).and_then(|func| self.locals.get(&func));
        let (mut words, mut numbers) = (Vec::new(), HashMap::new());
        for token in with_operators(&text) {
            let word = &text[token.clone()];
            if locals.is_some_and(|all| all.contains_key(word)) && !is_member(&text, &token) {
                let next = numbers.len();
                words.push(Line::local("", *numbers.entry(word).or_insert(next)));
            } else {
                words.push(word.to_owned());
            }
        }
        file_hash(words.join(" ").as_bytes())[..DIGEST_LENGTH].to_owned()
    }

    /// Computes the baseline identities of all lines in the function that contains the given place.
    fn identify_function(&mut self, (file, func, _): &Place) {
        let own = self.lines_of(file, *func);
        let lines =
            Vec::from_iter(own.map(|(place, text)| (place.clone(), self.line(place, text))));
        let totals = lines.iter().map(|(_, line)| &line.text).counts();
        let (mut seen, mut previous) = (HashMap::new(), "");
        for (place, line) in &lines {
            let before = seen.entry(&line.text).or_insert(0);
            let others = [*before, totals[&line.text] - *before - 1];
            let repetition = Repetition { others, previous: previous.to_owned() };
            self.identified.insert(place.clone(), (line.clone(), repetition));
            *before += 1;
            previous = &line.text;
        }
    }

    fn line(&self, (file, func, _): &Place, text: &str) -> Line {
        let locals = func.and_then(|func| self.locals.get(&func));
        let word = |token: Range<usize>| {
            let number = locals.and_then(|locals| locals.get(&text[token.clone()]));
            match number {
                Some(&number) if !is_member(text, &token) => Line::local(&text[token], number),
                _ => text[token].to_owned(),
            }
        };
        let name = |func| self.sources.checked.func(func).name.to_string();
        Line {
            file: file.clone(),
            function: func.map(name).unwrap_or_default(),
            text: with_operators(text).into_iter().map(word).join(" "),
            locals: locals.map_or(0, HashMap::len),
        }
    }
}

/// The finding for a check with only its severity and its ranges, which suffice for reviews and for the
/// exit code; `None` if the check is proved. `alarm` is as for [`Identities::findings`].
pub fn anonymous_finding(check: &CheckResult, alarm: Option<Known>) -> Option<Finding> {
    let severity = if check.violation().is_some() {
        Severity::Violated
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
        if !failing.findings.iter().any(is_bug) {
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
        checks[at].findings.iter_mut().for_each(|finding| finding.masked = Some(count));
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
        Known::Access { offset, bytes, size, .. } => {
            vec![(Quantity::Offset, offset), (Quantity::Bytes, bytes), (Quantity::Size, size)]
        }
    };
    Ranges::new(intervals.into_iter().map(|(quantity, it)| (quantity, it.low, it.high)))
}

fn place(sources: &SourceMap<'_>, span: Span, at: &Excerpt) -> Place {
    (at.location.file.clone(), sources.function_at(span), at.location.line)
}

/// The tokens of a line, in which an operator of several characters is one.
fn with_operators(text: &str) -> Vec<Range<usize>> {
    let merge = |first: Range<usize>, second: Range<usize>| {
        let both = first.start..second.end;
        let is_operator = OPERATORS.contains(&&text[both.clone()]);
        if is_operator { Ok(both) } else { Err((first, second)) }
    };
    tokens(text, 0..text.len()).into_iter().coalesce(merge).collect()
}

/// The half-open range of token indices that the excerpt `at` covers in its line.
fn operation(at: &Excerpt) -> [usize; 2] {
    let all = with_operators(&at.line);
    let position = |byte| all.partition_point(|token| token.start < byte);
    [at.range.start, at.range.end].map(position)
}

/// Whether a word follows `.` or `->`.
fn is_member(text: &str, word: &Range<usize>) -> bool {
    let before = text[..word.start].trim_end();
    before.ends_with('.') || before.ends_with("->") && !before.ends_with("-->")
}

/// For each function, the names of its parameters and local variables, static or not, each numbered
/// in the order of first occurrence.
fn locals<'p>(sources: &SourceMap<'p>) -> HashMap<FuncId, HashMap<&'p str, usize>> {
    let (checked, mut names) = (sources.checked, HashMap::<&str, HashSet<&str>>::new());
    let variables = checked.module.vars.iter().filter(|var| !var.temporary).map(|var| &var.name);
    for name in variables.chain(checked.module.objects.iter().map(|object| &object.name)) {
        // The name is qualified by its function, and may have a number or a member after it.
        if let Some((function, own)) = name.split_once("::") {
            names.entry(function).or_default().extend(own.split(|c| !is_word(c)).next());
        }
    }
    let numbered = |(index, func): (usize, &cfa::Function)| {
        let (names, text) = (names.get(&*func.name)?, checked.text(func.span));
        let words = tokens(text, 0..text.len()).into_iter().filter(|word| !is_member(text, word));
        let own = words.map(|word| &text[word]).filter(|word| names.contains(word));
        Some((FuncId::new(index), own.unique().zip(0..).collect()))
    };
    let functions = checked.module.funcs.iter().enumerate().filter(|(_, func)| func.body.is_some());
    functions.filter_map(numbered).collect()
}
