// SPDX-License-Identifier: Apache-2.0
//! The part of a test harness that forces a schedule on real threads.

use c_libc::Fact;
use c_syntax::ast::{Ast, Expr, Range};
use c_syntax::edit::{self, Wrapper};
use cfa::Span;
use cfa::threads::AccessKind;
use cpa_core::interleaving::{Interleaving, TextGate};
use itertools::Itertools;

/// The C statement that implements a gate, where the test harness can pause a thread to enforce a
/// schedule.
const GATE: &str = "{ void __cpa_gate(void); __cpa_gate(); }";

/// Adds the [`TextGate`]s of an interleaving to the source files. Returns the line that tells the harness about them.
///
/// To pause between the read and the write of `count++`, the operation works on a copy:
///
/// ```c
/// ({ int *place, copy; int result = (*({ place = &count; GATE; copy = *place; &copy; }))++; GATE; *place = copy; result; })
/// ```
///
/// That does not compile for a bit-field.
pub fn add_gates(texts: &mut [String], interleaving: &Interleaving) -> String {
    let gates = Vec::from_iter(interleaving.turns.iter().filter_map(|turn| turn.gate).unique());
    let mut added = Vec::new();
    for (file, text) in (0..).zip(texts) {
        let (ast, mut wrappers) = (c_syntax::parse(text).unwrap_or_default(), Vec::new());
        for &gate in &gates {
            let (TextGate::AfterAtomic(span) | TextGate::BeforeAccess(span, _)) = gate;
            if span.file == file
                && let Some(own) = wrappers_of(&ast, text, gate, &gates)
            {
                wrappers.extend(own);
                added.push(gate);
            }
        }
        *text = edit::applied(text, edit::wrapping(&wrappers));
    }
    let turns = interleaving.turns.iter().filter(|it| it.gate.is_none_or(|it| added.contains(&it)));
    format!("#define __CPA_SCHEDULE {}\n", turns.map(|turn| turn.thread.0).format(", "))
}

/// The insertions into the source that implement `gate`, one of `all` gates. `None` for an access
/// that is not a read of an lvalue, an assignment or an update.
fn wrappers_of(
    ast: &Ast<'_>,
    text: &str,
    gate: TextGate,
    all: &[TextGate],
) -> Option<Vec<Wrapper>> {
    let (span, kind) = match gate {
        TextGate::AfterAtomic(Span { start, end, .. }) => {
            let before = "({ void __cpa_after_atomic(int *); \
                int __cpa_guard __attribute__((cleanup(__cpa_after_atomic))); ";
            return Some(vec![around((start, end), before.into(), "; })".into())]);
        }
        TextGate::BeforeAccess(span, kind) => (span, kind),
    };
    let range = (span.start, span.end);
    let is_lvalue = |(expr, own): &(Expr<'_>, Range)| {
        *own == range
            && matches!(
                expr,
                Expr::Ident(_) | Expr::Unary(..) | Expr::Index(..) | Expr::Member { .. }
            )
    };
    let has_gate = |kind| all.contains(&TextGate::BeforeAccess(span, kind));
    let place = format!("__cpa_place{}_{}", span.start, span.end);
    let Some((target, reads)) = target_of(ast, range) else {
        let before = format!("(*({{ __auto_type {place} = &(");
        let wrapper = around(range, before, format!("); {GATE} {place}; }}))"));
        return (kind == AccessKind::Read && ast.exprs.iter().any(is_lvalue))
            .then(|| vec![wrapper]);
    };
    match kind {
        AccessKind::Deallocation => return None,
        // The wrappers of the write have this gate too.
        AccessKind::Read if has_gate(AccessKind::Write) => return Some(Vec::new()),
        _ => {}
    }
    let [before_read, before_write] =
        [AccessKind::Read, AccessKind::Write].map(|it| if has_gate(it) { GATE } else { "" });
    let read =
        if reads { format!("{before_read} {place}_copy = *{place};") } else { String::new() };
    let lvalue = &text[target.0 as usize..target.1 as usize];
    Some(vec![
        around(
            range,
            format!(
                "({{ __typeof__({lvalue}) *{place}, {place}_copy; __auto_type {place}_result = ("
            ),
            format!("); {before_write} *{place} = {place}_copy; {place}_result; }})"),
        ),
        around(target, format!("(*({{ {place} = &("), format!("); {read} &{place}_copy; }}))")),
    ])
}

fn around((start, end): Range, open: String, close: String) -> Wrapper {
    Wrapper { range: start as usize..end as usize, open, close }
}

/// The source range of the lvalue that the assignment, increment or decrement at `operation`
/// writes, and whether the operation also reads it, as `+=` and `++` do.
fn target_of(ast: &Ast<'_>, operation: Range) -> Option<(Range, bool)> {
    let mut there = ast.exprs.iter().filter(|(_, range)| *range == operation);
    there.find_map(|(expr, _)| match *expr {
        Expr::Assign(operator, target, _) => Some((ast.expr_range(target), operator.is_some())),
        Expr::Update { target, .. } => Some((ast.expr_range(target), true)),
        _ => None,
    })
}

/// The C code for the test harness that wraps the gated functions, so that the compiled program
/// runs its threads in the order of `interleaving`.
pub(crate) fn wrappers(interleaving: &Interleaving) -> String {
    let at_calls = interleaving.turns.iter().filter(|turn| turn.gate.is_none());
    let threads = interleaving.turns.iter().map(|turn| turn.thread.0).max().unwrap_or(0) + 1;
    let (_licence, template) = include_str!("baton.c").split_once('\n').expect("it has lines");
    let mut text = template
        .replace("TURNS_AT_CALLS", &at_calls.map(|turn| turn.thread.0).join(", "))
        .replace("THREADS", &threads.to_string());
    let gated = Fact::Gated.functions().iter();
    for name in gated.filter(|name| !template.contains(&format!("__wrap_{name}("))) {
        text += &format!("__CPA_GATED({name})\n");
    }
    text + "\n"
}
