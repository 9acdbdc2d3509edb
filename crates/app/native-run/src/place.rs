// SPDX-License-Identifier: Apache-2.0
//! Tells the reports of sanitizers about one operation from those about others, by their lines.

use std::ops::RangeInclusive;

use c_syntax::tokenize;
use cfa::{CheckedModule, Fault, LineTable, Source, Span};
use report::{ALLOCATION_ROLE, Excerpt, SourceMap, Violation, sanitizers};

use crate::process::WORK_DIR_PREFIX;

/// Some lines of a file. Compilers spell its directory in several ways, so only its name is kept.
struct Lines {
    file: String,
    numbers: RangeInclusive<u32>,
}

impl Lines {
    /// The lines of `span` for a compiler, which always follows line markers.
    fn of(checked: &CheckedModule, span: Span) -> Self {
        let source = &checked.sources[span.file as usize];
        let table = LineTable::new(&source.text, true);
        let ((file, first, _), (_, last, _)) = (table.place(span.start), table.place(span.end));
        Self { file: file_name(file.unwrap_or(&source.name)).to_owned(), numbers: first..=last }
    }

    fn contains(&self, (file, line): (&str, u32)) -> bool {
        file_name(file) == self.file && self.numbers.contains(&line)
    }
}

/// Where a sanitizer must report a violation to confirm it.
pub struct ExpectedPlace<'a> {
    sources: &'a [Source],
    /// The fault; `None` for an assertion.
    fault: Option<Fault>,
    operation: Lines,
    /// Whether the operation may be a call through a pointer, by its text.
    may_be_call: bool,
    /// The full expression around the operation. A stack trace may name any of its lines.
    expression: Lines,
    /// The allocation of the object, if that is known. LeakSanitizer names no other place.
    allocation: Option<Lines>,
}

impl<'a> ExpectedPlace<'a> {
    /// The place at which `operation` has a `fault`, or else fails an assertion.
    pub fn new(checked: &'a CheckedModule, fault: Option<Fault>, operation: Span) -> Self {
        Self {
            sources: &checked.sources[..checked.module.library],
            fault,
            operation: Lines::of(checked, operation),
            expression: Lines::of(checked, full_expression(checked, operation)),
            may_be_call: checked.text(operation).ends_with(')'),
            allocation: None,
        }
    }

    /// Adds the allocation that `violation` names, if the compiler gives it the same line.
    pub fn with_allocation(self, checked: &CheckedModule, violation: &Violation) -> Self {
        let has_markers =
            |source: &Source| source.text.contains("\n# ") || source.text.contains("#line ");
        if !checked.options.line_markers && self.sources.iter().any(has_markers) {
            return self;
        }
        let found = violation.related.iter().find(|(_, role)| role == ALLOCATION_ROLE);
        let allocation = found.map(|(Excerpt { location, .. }, _)| Lines {
            file: file_name(&location.file).to_owned(),
            numbers: location.line..=location.line,
        });
        Self { allocation, ..self }
    }

    /// The reports about this place in the standard error `messages` of a run.
    pub(crate) fn reports(&self, messages: &str) -> String {
        sanitizers::split(messages).into_iter().filter(|report| self.is_named_by(report)).collect()
    }

    /// Why the reports in `messages` are no confirmation, given that none has both the right kind
    /// and the right place. Returns `None` if there are no reports.
    pub(crate) fn mismatch(&self, messages: &str) -> Option<String> {
        let has_same_kind = |report: &&str| match self.fault {
            Some(fault) => sanitizers::report(fault, report).is_ok(),
            None => report.contains(sanitizers::ABORT),
        };
        let Some(report) = sanitizers::split(messages).into_iter().find(has_same_kind) else {
            let other = sanitizers::reports(messages).next()?;
            return Some(format!("the report is of another kind: {other}"));
        };
        Some(match self.innermost(report) {
            Some((file, line)) => {
                format!("the report is about another place: {}:{line}", file_name(file))
            }
            None => "the report names no line of the program (clang needs llvm-symbolizer)".into(),
        })
    }

    fn is_named_by(&self, report: &str) -> bool {
        let places = sanitizers::places(report);
        if report.contains(sanitizers::UNDEFINED) {
            return places.into_iter().any(|place| self.operation.contains(place));
        }
        let is_here = |trace: &str| {
            self.innermost(trace).is_some_and(|place| self.expression.contains(place))
        };
        let traces = report.split("\n\n");
        match self.fault {
            // The program may have its own function for failed assertions.
            None => places.into_iter().any(|place| self.expression.contains(place)),
            // There is a trace for each of the two accesses, and for each lost allocation.
            Some(Fault::DataRace) => traces.take(2).any(is_here),
            Some(fault) if fault.is_leak() => self.allocation.as_ref().is_none_or(|allocation| {
                traces
                    .filter_map(|trace| self.innermost(trace))
                    .any(|place| allocation.contains(place))
            }),
            // Whichever operation comes next finds the stack full.
            Some(Fault::StackOverflow) => report.contains("stack-overflow") || is_here(report),
            // The trace of a call through an invalid pointer lacks the frame of the caller.
            Some(_) if is_outside_code(report) => self.may_be_call,
            Some(_) => is_here(report),
        }
    }

    /// The innermost place of a report that is in the program, and not in a library or a harness.
    fn innermost<'r>(&self, report: &'r str) -> Option<(&'r str, u32)> {
        sanitizers::places(report).into_iter().find(|(file, _)| self.is_in_program(file))
    }

    fn is_in_program(&self, path: &str) -> bool {
        let name = file_name(path);
        let markers = [format!("/{name}\""), format!(" \"{name}\"")];
        let includes = |source: &Source| {
            file_name(&source.name) == name
                || markers.iter().any(|marker| source.text.contains(marker))
        };
        !path.contains(WORK_DIR_PREFIX) && self.sources.iter().any(includes)
    }
}

/// Whether a report says that the program has jumped to an address without code.
fn is_outside_code(report: &str) -> bool {
    report.contains("pc points to the zero page")
        || report.contains("PC is at a non-executable region")
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Extends `operation` to the statement or the controlling expression that contains it.
fn full_expression(checked: &CheckedModule, operation: Span) -> Span {
    let Some(func) = SourceMap::new(checked).function_at(operation) else { return operation };
    let function = checked.func(func).span;
    let (mut first, mut end, mut previous) = (None, operation.end, "");
    // For each open parenthesis, whether it begins a controlling expression.
    let mut parentheses = Vec::new();
    for token in tokenize(checked.text(function)) {
        let at = function.start + token.start as u32;
        if token.text == "(" {
            parentheses.push(matches!(previous, "if" | "while" | "for" | "switch"));
        }
        let is_boundary = match token.text {
            ";" | "{" | "}" | "else" | "do" => true,
            ")" => parentheses.pop() == Some(true),
            _ => false,
        };
        if at < operation.start {
            first = if is_boundary { None } else { first.or(Some(at)) };
        } else if is_boundary && at + 1 >= operation.end {
            end = at + 1;
            break;
        }
        previous = token.text;
    }
    Span { start: first.unwrap_or(operation.start), end, ..operation }
}
