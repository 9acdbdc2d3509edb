// SPDX-License-Identifier: Apache-2.0
//! The rules that the clauses of contracts must follow.

use c_syntax::ast::{Expr, ExprRef, Unary};
use c_syntax::error::ParseError;
use c_syntax::{Clause, ClauseKind, Owner};

use crate::unit::Unit;

pub(crate) const RESULT: &str = "__CPROVER_return_value";
pub(crate) const OBEYS: &str = "__CPROVER_obeys_contract";
pub(crate) const OLD: &str = "__CPROVER_old";
pub(crate) const LOOP_ENTRY: &str = "__CPROVER_loop_entry";
pub(crate) const FORALL: &str = "__CPROVER_forall";
pub(crate) const EXISTS: &str = "__CPROVER_exists";

/// The names that only one kind of clause may use, each as (name, kind of clause, description of
/// that kind for messages).
const RESTRICTED: [(&str, ClauseKind, &str); 4] = [
    ("__CPROVER_was_freed", ClauseKind::Ensures, "a postcondition"),
    (RESULT, ClauseKind::Ensures, "a postcondition"),
    (OLD, ClauseKind::Ensures, "a postcondition"),
    (LOOP_ENTRY, ClauseKind::Invariant, "a loop invariant"),
];

/// The built-in functions that contract clauses may call, as (name, number of arguments).
const ARITIES: [(&str, usize); 8] = [
    (OBEYS, 2),
    (OLD, 1),
    (LOOP_ENTRY, 1),
    ("__CPROVER_is_fresh", 2),
    ("__CPROVER_pointer_equals", 2),
    ("__CPROVER_pointer_in_range_dfcc", 3),
    ("__CPROVER_is_freeable", 1),
    ("__CPROVER_was_freed", 1),
];

/// The clauses of one kind.
pub(crate) fn of(clauses: &[Clause], kind: ClauseKind) -> impl Iterator<Item = &Clause> + Clone {
    clauses.iter().filter(move |clause| clause.kind == kind)
}

/// The names of the functions that `clauses` give as the second argument of `obeys_contract`, which
/// says that a function pointer obeys that function's contract.
pub(crate) fn obeyed<'a>(unit: &Unit<'a>, clauses: &[Clause]) -> impl Iterator<Item = &'a str> {
    unit.exprs_of(clauses).filter_map(|at| match unit.call(at)? {
        (OBEYS, &[_, contract]) => contract_name(unit, contract),
        _ => None,
    })
}

/// The function that the second argument of `obeys_contract` names.
pub(crate) fn contract_name<'a>(unit: &Unit<'a>, argument: ExprRef) -> Option<&'a str> {
    match *unit.ast.expr(argument) {
        Expr::Unary(Unary::AddrOf, name) => unit.identifier(name),
        _ => unit.identifier(argument),
    }
}

/// Checks that the contracts of `unit` are well-formed: each has at most one `decreases` clause,
/// has no side effects, and uses the built-in names correctly.
pub(crate) fn validate(unit: &Unit<'_>) -> Result<(), ParseError> {
    for contract in &unit.ast.contracts {
        let clauses = &unit.ast.clauses[contract.clauses.clone()];
        if let Some(second) = of(clauses, ClauseKind::Decreases).nth(1) {
            let advice = "list all terms in one, separated by commas";
            return Err(ParseError::new(second.range.0, "a second __CPROVER_decreases", advice));
        }
        for clause in clauses {
            validate_effects(unit, clause)?;
            unit.exprs_of([clause]).try_for_each(|at| validate_name(unit, clause, at))?;
        }
    }
    Ok(())
}

/// Fails if `clause` contains an assignment outside a statement expression. A statement expression
/// may have variables of its own.
fn validate_effects(unit: &Unit<'_>, clause: &Clause) -> Result<(), ParseError> {
    let (mut quantifiers, mut end_of_block) = (Vec::new(), 0);
    for at in unit.exprs_of([clause]) {
        let (start, end) = unit.ast.expr_range(at);
        if let Some((FORALL | EXISTS, arguments)) = unit.call(at) {
            quantifiers.extend_from_slice(arguments);
        }
        match unit.ast.expr(at) {
            Expr::Block(_) if !quantifiers.contains(&at) => end_of_block = end_of_block.max(end),
            Expr::Assign(..) | Expr::Update { .. } if start >= end_of_block => {
                return Err(ParseError::new(start, "a side effect in a contract", "remove it"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Fails if the expression `at` misuses a built-in name of contracts, such as a predicate or the
/// return value: in the wrong kind of clause, or with wrong arguments.
fn validate_name(unit: &Unit<'_>, clause: &Clause, at: ExprRef) -> Result<(), ParseError> {
    let (name, arguments) = match (unit.call(at), unit.identifier(at)) {
        (Some(call), _) => call,
        (None, Some(name)) if !unit.callees.contains(&at) || name == RESULT => (name, &[][..]),
        _ => return Ok(()),
    };
    let error = |problem: &str, advice| {
        Err(ParseError::new(unit.ast.expr_range(at).0, format!("{name} {problem}"), advice))
    };
    for (restricted, kind, place) in RESTRICTED {
        if name == restricted && clause.kind != kind {
            return error(&format!("outside of {place}"), "remove it");
        }
    }
    for (predicate, count) in ARITIES {
        if name == predicate && arguments.len() != count {
            return error(&format!("without exactly {count} arguments"), "correct the call");
        }
    }
    if name == OBEYS && contract_name(unit, arguments[1]).is_none() {
        return error("without a contract", "name a function that has one");
    }
    Ok(())
}

/// Fails if a clause is attached to neither a function nor a loop. `is_in_function` selects whether
/// the clauses inside function bodies or those at file scope are examined.
pub(crate) fn require_owners(unit: &Unit<'_>, is_in_function: bool) -> Result<(), ParseError> {
    let mut is_owned = vec![false; unit.ast.clauses.len()];
    for contract in &unit.ast.contracts {
        is_owned[contract.clauses.clone()].fill(match &contract.owner {
            Owner::Function { declarator, .. } => {
                let range = declarator.name().map(|(_, range)| range);
                unit.functions.iter().any(|function| Some(function.range) == range)
            }
            Owner::Loop(_) => true,
        });
    }
    let mut all = unit.ast.clauses.iter().zip(is_owned);
    let stray = all.find(|(clause, is_owned)| !is_owned && clause.is_in_function == is_in_function);
    let Some((clause, _)) = stray else { return Ok(()) };
    let (construct, advice) = if !is_in_function {
        ("a contract that belongs to no function", "put it after the parameters of one")
    } else if unit.ast.errors.is_empty() {
        ("a contract that belongs to no loop", "put it before the body of one")
    } else {
        // Its function may have been left empty because of a syntax error.
        return Ok(());
    };
    Err(ParseError::new(clause.range.0, construct, advice))
}
