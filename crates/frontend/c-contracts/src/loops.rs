// SPDX-License-Identifier: Apache-2.0
//! The clauses of loop contracts as statements before their loops. The pass `iteration` of
//! `cfa-passes` finds what a loop writes, and turns it into one arbitrary iteration.

use c_sema::DeclarationKind;
use c_syntax::ast::{Expr, ExprRef, Stmt, StmtRef};
use c_syntax::error::ParseError;
use c_syntax::{Clause, ClauseKind, Operand, Owner};
use cfa::assertions::Claim;
use itertools::Itertools;

use crate::Selection;
use crate::changes::Measure;
use crate::clauses;
use crate::code::marker;
use crate::conditions::{Conditions, Mode};
use crate::frames::{self, Frame};
use crate::predicates::IS_FRESH;
use crate::reach;
use crate::termination::bounded;
use crate::unit::Unit;

/// The names of the functions whose calls may change a local variable without an assignment.
const HIDDEN_WRITES: [&str; 5] = [
    "__builtin_va_arg",
    "__builtin_va_start",
    "__builtin_c23_va_start",
    "__builtin_va_copy",
    "__builtin_va_end",
];

/// A loop statement with a contract.
pub(crate) struct Loop<'a> {
    pub(crate) stmt: StmtRef,
    pub(crate) clauses: &'a [Clause],
}

/// The loops of a unit that have contracts.
pub(crate) fn find<'a>(unit: &Unit<'a>) -> Vec<Loop<'a>> {
    let mut found = Vec::new();
    for &stmt in &unit.stmts {
        let (Stmt::While(_, body) | Stmt::DoWhile(body, _) | Stmt::For { body, .. }) =
            *unit.ast.stmt(stmt)
        else {
            continue;
        };
        for contract in &unit.ast.contracts {
            if matches!(contract.owner, Owner::Loop(own) if own == body) {
                found.push(Loop { stmt, clauses: &unit.ast.clauses[contract.clauses.clone()] });
            }
        }
    }
    found
}

impl Loop<'_> {
    pub(crate) fn has(&self, kind: ClauseKind) -> bool {
        self.clauses.iter().any(|clause| clause.kind == kind)
    }
}

/// The `decreases` clause of each loop in `unit` that has one.
pub(crate) fn measures(unit: &Unit<'_>) -> Vec<Measure> {
    let term = |operand: &Operand| {
        let (start, end) = unit.ast.expr_range(operand.value);
        let lines = unit.source.text[start as usize..end as usize].lines();
        let code = lines.filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace);
        (format!("{:?}", code.format(" ").to_string()), operand.value)
    };
    let measure = |Loop { stmt, clauses }: Loop<'_>| {
        let clause = clauses::of(clauses, ClauseKind::Decreases).next()?;
        Some(Measure {
            stmt,
            range: clause.range,
            terms: clause.operands.iter().map(term).collect(),
        })
    };
    find(unit).into_iter().filter_map(measure).collect()
}

/// The template of the carrier for the loop `found`: a dummy function that exists so that the code
/// for the loop's contract can be parsed. Its last block has the statements that go before the
/// loop, and then the one that goes after. The declarations before that block tell the parser which
/// names are types.
pub(crate) fn carrier<'a>(
    units: &[Unit<'a>],
    unit: &Unit<'a>,
    found: &Loop<'a>,
    number: usize,
    selection: &Selection,
) -> Result<String, ParseError> {
    let (model, first) = (unit.model, found.clauses[0].range);
    let is_type = |id| model.declaration(id).kind == DeclarationKind::Typedef;
    let mut locals = String::new();
    for id in model.locals_at(first.0) {
        let name = model.declaration(id).name;
        if is_type(id) {
            locals += &format!("typedef int {name}; ");
        } else if model.at_file_scope(name).is_some_and(is_type) {
            locals += &format!("int {name}; ");
        }
    }
    let (marker, code) = (marker(first), code(units, unit, found, number, selection)?);
    Ok(format!(
        "{marker}static void __cpa_clauses{number}(void) {{ {locals}{{ {code} __cpa_loop_end(); }} }}"
    ))
}

/// The condition of the `while` or `for` loop `stmt`, if the condition has no side effects and can
/// therefore be evaluated once more before the loop. As in CBMC, the invariant of a loop that is
/// not entered need not hold.
fn pure_condition(unit: &Unit<'_>, stmt: StmtRef) -> Option<ExprRef> {
    let (Stmt::While(condition, _) | Stmt::For { cond: Some(condition), .. }) =
        *unit.ast.stmt(stmt)
    else {
        return None;
    };
    let has_effect = unit.region(unit.ast.expr_range(condition)).has_expr(|expr| {
        use Expr::{Assign, Block, Call, Compound, Update};
        matches!(expr, Call(..) | Assign(..) | Update { .. } | Block(_) | Compound(..))
    });
    (!has_effect).then_some(condition)
}

/// Why a loop cannot be replaced by its contract, if there is a reason.
fn obstacle(unit: &Unit<'_>, found: &Loop<'_>) -> Option<&'static str> {
    let whole = unit.region(unit.ast.stmt_range(found.stmt));
    let repeated = match *unit.ast.stmt(found.stmt) {
        Stmt::For { init: Some(init), .. } => {
            unit.region((unit.ast.stmt_range(init).1, whole.range.1))
        }
        _ => whole,
    };
    let leaves = |clause: &Clause| {
        unit.region(clause.range).has_stmt(|stmt| matches!(stmt, Stmt::Jump { .. }))
    };
    let mut invariants = clauses::of(found.clauses, ClauseKind::Invariant);
    if repeated.declares_state() {
        Some("static variable in a loop with a contract")
    } else if whole.mentions(&HIDDEN_WRITES) || whole.has_assembly() {
        Some("variable arguments or assembly in a loop with a contract")
    } else if found.clauses.iter().any(leaves) {
        // It might belong to an enclosing loop, and skip this one.
        Some("'break' or 'continue' in a clause of a loop contract")
    } else if invariants.any(|clause| unit.region(clause.range).mentions(&[IS_FRESH])) {
        Some("is_fresh in a loop invariant")
    } else {
        None
    }
}

/// Generates the statements that go before the loop `found` and describe its contract through
/// intrinsics: the frame, the base case, assumption and step of the invariant, and the `decreases`
/// check. `number` makes the generated names unique.
fn code<'a>(
    units: &[Unit<'a>],
    unit: &Unit<'a>,
    found: &Loop<'a>,
    number: usize,
    selection: &Selection,
) -> Result<String, ParseError> {
    let targets = frames::targets(unit, found.clauses)?;
    let is_inferred = !found.has(ClauseKind::Assigns);
    let (frame, mut conditions) =
        (Frame { unit, number, targets: &targets }, Conditions::new(unit, number));
    let modes =
        [Mode::Assert(Claim::InvariantBase), Mode::Assume, Mode::Assert(Claim::InvariantStep)];
    let [base, assumed, step] = modes
        .map(|mode| conditions.statements(clauses::of(found.clauses, ClauseKind::Invariant), mode));
    let mut variant = Variant::new(unit, found.clauses, number);
    if selection.requires_termination && !found.has(ClauseKind::Decreases) {
        let what = "the termination of a loop whose contract has no clause 'decreases'";
        variant.check = format!("{}__cpa_unsupported(\"{what}\");", marker(found.clauses[0].range));
    }
    let refusal = obstacle(unit, found).map(|what| format!("__cpa_unsupported(\"{what}\");"));
    let is_entered = pure_condition(unit, found.stmt)
        .map_or("1".into(), |at| marker(unit.ast.expr_range(at)) + &unit.quote(at));
    let head = marker((unit.ast.stmt_range(found.stmt).0, found.clauses[0].range.0));
    let marker = marker(found.clauses[0].range);
    Ok([
        head + &refusal.unwrap_or_default(),
        reach::refusal_of_effects(units, unit, found.clauses.iter()),
        conditions.declarations(),
        conditions.saves(),
        variant.declarations,
        frame.evaluate(),
        format!("{marker}__cpa_loop_entry({});", u8::from(is_inferred)),
        if selection.peels_loops { "__cpa_loop_peel();".into() } else { String::new() },
        frame.loop_targets(),
        format!("if ({is_entered}) {{ {base} {marker}__cpa_loop_havoc(); __cpa_havoc_implicit();"),
        format!("{assumed} {} }}", variant.saves),
        format!("__cpa_loop_step(); {step} {} {marker}__cpa_loop_begin();", variant.check),
    ]
    .join(" "))
}

/// The code for the clause `decreases`, whose terms are compared lexicographically.
#[derive(Default)]
struct Variant {
    declarations: String,
    saves: String,
    check: String,
}

impl Variant {
    fn new(unit: &Unit<'_>, clauses: &[Clause], number: usize) -> Self {
        let Some(clause) = clauses::of(clauses, ClauseKind::Decreases).next() else {
            return Self::default();
        };
        let terms = clause.operands.iter().enumerate();
        let terms = terms
            .map(|(at, term)| {
                (format!("__cpa_variant{number}_{at}"), format!("({})", unit.quote(term.value)))
            })
            .collect_vec();
        let is_less = terms.iter().rfold("0".to_owned(), |rest, (old, new)| {
            format!("{new} < {old} || {new} == {old} && ({rest})")
        });
        let marker = marker(clause.range);
        Self {
            declarations: terms
                .iter()
                .map(|(old, new)| format!("__typeof__({new} + 0) {old};"))
                .join(" "),
            saves: bounded(
                unit,
                terms.iter().map(|(old, new)| format!("{marker}{old} = {new};")).join(" "),
            ),
            check: bounded(unit, format!("{marker}{}({is_less});", Claim::Decrease.function())),
        }
    }
}
