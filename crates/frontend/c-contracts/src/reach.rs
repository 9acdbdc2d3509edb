// SPDX-License-Identifier: Apache-2.0
//! What functions may do, by their bodies and those of the functions that they name.
//!
//! All functions of one name count as one, also the static ones of different units.

use std::collections::BTreeSet;

use c_sema::{Declaration, DeclarationKind};
use c_syntax::ast::{Ast, Expr, ExprRef, Stmt, StmtRef, Storage};
use c_syntax::{Clause, Owner};

use crate::prototypes;
use crate::region::Region;
use crate::unit::Unit;

/// The body of a function.
pub(crate) struct Body<'u, 'a> {
    pub(crate) name: &'a str,
    stmt: StmtRef,
    /// The functions that the body names.
    pub(crate) named: Vec<&'a str>,
    pub(crate) region: Region<'u, 'a>,
}

/// The functions that are reachable from some root functions by following the function names in
/// their bodies. Function pointers that come from elsewhere are not followed.
pub(crate) struct Reach<'u, 'a> {
    pub(crate) bodies: Vec<Body<'u, 'a>>,
    /// The functions without a body that are named.
    pub(crate) undefined: BTreeSet<String>,
    /// Whether a function is called through a pointer.
    has_indirect_call: bool,
}

impl<'u, 'a> Reach<'u, 'a> {
    /// Collects the functions `roots` and, transitively, all functions that their bodies name. The
    /// function `excluded` is not entered.
    pub(crate) fn of(units: &'u [Unit<'a>], roots: &[&str], excluded: Option<&str>) -> Self {
        let mut reach =
            Self { bodies: Vec::new(), undefined: BTreeSet::new(), has_indirect_call: false };
        let (mut open, mut seen) = (roots.to_vec(), BTreeSet::from_iter(excluded));
        while let Some(name) = open.pop() {
            if !seen.insert(name) {
                continue;
            }
            let found = bodies(units, name);
            if found.is_empty() {
                reach.undefined.insert(name.to_owned());
            }
            for body in found {
                reach.has_indirect_call |= has_indirect_call(body.region);
                open.extend_from_slice(&body.named);
                reach.bodies.push(body);
            }
        }
        reach
    }

    /// Whether the reached code may run functions that have not been collected: by a call through a
    /// pointer, or by a function without a body that takes a callback or is an alias.
    pub(crate) fn has_unknown_callee(&self, units: &[Unit<'_>]) -> bool {
        self.has_indirect_call
            || self.undefined.iter().any(|name| prototypes::may_run_other_code(units, name))
    }
}

fn has_indirect_call(region: Region<'_, '_>) -> bool {
    region.has_expr(
        |expr| matches!(*expr, Expr::Call(callee, _) if region.unit.function_named(callee).is_none()),
    )
}

/// The bodies of the functions with a name, in all units.
fn bodies<'u, 'a>(units: &'u [Unit<'a>], name: &str) -> Vec<Body<'u, 'a>> {
    let mut found = Vec::new();
    for unit in units {
        for function in unit.declarations(name) {
            let Some(stmt) = function.body else { continue };
            let region = unit.region(unit.ast.stmt_range(stmt));
            let named = region.exprs().filter_map(|at| unit.function_named(at)).collect();
            found.push(Body { name: function.name, stmt, named, region });
        }
    }
    found
}

/// The functions that the program names other than to call them, and other than in clauses.
pub(crate) fn address_taken<'a>(units: &[Unit<'a>]) -> Vec<&'a str> {
    let mut found = Vec::new();
    for unit in units {
        let values = unit.exprs.iter().filter(|&at| {
            !unit.callees.contains(at) && !unit.is_in_clause(unit.ast.expr_range(*at).0)
        });
        found.extend(values.filter_map(|&at| unit.function_named(at)));
    }
    found
}

/// The functions that some clauses call by name.
pub(crate) fn callees<'c, 'a>(
    unit: &Unit<'a>,
    clauses: impl IntoIterator<Item = &'c Clause>,
) -> Vec<&'a str> {
    let called = unit.exprs_of(clauses).filter(|at| unit.callees.contains(at));
    called.filter_map(|at| unit.function_named(at)).collect()
}

/// Generates an unsupported statement if evaluating one of `clauses` may not return, because of a
/// jump, inline assembly or a call such as `exit`; otherwise the empty string. The statement must
/// precede the clauses, since no execution may get past them.
pub(crate) fn refusal_of_departure<'c>(
    units: &[Unit<'_>],
    unit: &Unit<'_>,
    clauses: impl Iterator<Item = &'c Clause> + Clone,
) -> String {
    let reach = Reach::of(units, &callees(unit, clauses.clone()), None);
    let own = Vec::from_iter(clauses.map(|clause| unit.region(clause.range)));
    let is_jump = |stmt: &Stmt<'_>| {
        matches!(
            stmt,
            Stmt::Goto(_)
                | Stmt::GotoValue(_)
                | Stmt::Return(_)
                | Stmt::Jump { is_named: true, .. }
        )
    };
    let what = if own.iter().any(|clause| clause.has_assembly())
        || reach.bodies.iter().any(|body| body.region.has_assembly())
    {
        "clause that runs inline assembly"
    } else if own.iter().any(|clause| clause.has_stmt(is_jump)) {
        // A label would join the places at which the clause is evaluated.
        "clause with 'goto' or 'return'"
    } else if reach.has_unknown_callee(units) || own.iter().copied().any(has_indirect_call) {
        "clause that may call a function other than by its name"
    } else if reach.undefined.iter().any(|name| prototypes::may_not_return(units, name)) {
        "clause that calls a function which may not return"
    } else {
        return String::new();
    };
    format!("__cpa_unsupported(\"{what}\");")
}

/// An unsupported statement if one of the clauses of a unit or a function that it calls may write or
/// may not return; otherwise nothing.
pub(crate) fn refusal_of_effects<'c>(
    units: &[Unit<'_>],
    unit: &Unit<'_>,
    clauses: impl Iterator<Item = &'c Clause> + Clone,
) -> String {
    let mut own = clauses.clone().map(|clause| unit.region(clause.range));
    if own.any(|clause| clause.assigns_outside() && !clause.has_assembly()) {
        return "__cpa_unsupported(\"clause with an assignment that may have side effects\");"
            .into();
    }
    let departure = refusal_of_departure(units, unit, clauses.clone());
    if !departure.is_empty() {
        return departure;
    }
    let reach = Reach::of(units, &callees(unit, clauses), None);
    let may_write = reach.bodies.iter().any(|body| body.region.assigns_outside())
        || reach.undefined.iter().any(|name| prototypes::may_write(units, name));
    if may_write {
        "__cpa_unsupported(\"clause that calls a function which may have side effects\");".into()
    } else {
        String::new()
    }
}

fn is_global(declaration: &Declaration<'_>) -> bool {
    declaration.kind == DeclarationKind::Object && declaration.has_linkage()
}

/// The global variables of the program that a unit can name, and that a function or its contract uses.
pub(crate) fn used_globals<'a>(
    units: &[Unit<'a>],
    unit: &Unit<'a>,
    function: &str,
    clauses: &[Clause],
) -> BTreeSet<&'a str> {
    let mut roots = vec![function];
    roots.extend_from_slice(&callees(unit, clauses));
    let bodies = Reach::of(units, &roots, None).bodies.into_iter().map(|body| body.region);
    let mut used = BTreeSet::new();
    for region in bodies.chain(clauses.iter().map(|clause| unit.region(clause.range))) {
        let named = region.exprs().filter_map(|at| region.unit.model.referent(at));
        used.extend(named.filter(|named| is_global(named)).map(|global| global.name));
    }
    let mut defined = BTreeSet::new();
    for (_, declaration) in units.iter().flat_map(|other| other.model.declarations()) {
        if is_global(declaration)
            && (declaration.storage != Storage::Extern || declaration.initialiser.is_some())
        {
            defined.insert(declaration.name);
        }
    }
    used.retain(|name| {
        let visible = unit.model.at_file_scope(name);
        defined.contains(name) && visible.is_some_and(|id| is_global(unit.model.declaration(id)))
    });
    used
}

/// Whether any code runs after a given function returns, in the executions that start at the entry
/// function.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sequel {
    /// No code of the program calls the function.
    NoCaller,
    /// All callers return at once.
    Return,
    /// Other code may follow.
    Code,
}

pub(crate) fn sequel(units: &[Unit<'_>], entry: &str, function: &str) -> Sequel {
    let reach = Reach::of(units, &[entry], Some(function));
    if reach.has_indirect_call {
        return Sequel::Code;
    }
    let mut result = Sequel::NoCaller;
    let (mut open, mut seen) = (vec![function], BTreeSet::new());
    while let Some(callee) = open.pop() {
        for body in &reach.bodies {
            let unit = body.region.unit;
            let uses = body.named.iter().filter(|&&name| name == callee).count();
            if uses == 0 {
                continue;
            }
            let last = last_callees(unit.ast, body.stmt).into_iter();
            if last.filter(|&at| unit.function_named(at) == Some(callee)).count() < uses {
                return Sequel::Code;
            }
            result = Sequel::Return;
            if seen.insert(body.name) {
                open.push(body.name);
            }
        }
    }
    result
}

/// The callees of the calls with which a statement ends, apart from storing or returning a value.
fn last_callees(ast: &Ast<'_>, at: StmtRef) -> Vec<ExprRef> {
    let is_trivial = |at: StmtRef| match *ast.stmt(at) {
        Stmt::Empty | Stmt::Return(None) => true,
        Stmt::Return(Some(value)) => matches!(ast.expr(value), Expr::Number(_) | Expr::Ident(_)),
        _ => false,
    };
    let value = match ast.stmt(at) {
        Stmt::Block(inner) => {
            let last = inner.iter().copied().rfind(|&at| !is_trivial(at));
            return last.map_or_else(Vec::new, |last| last_callees(ast, last));
        }
        Stmt::If(arms, otherwise) => {
            let branches = arms.iter().map(|arm| arm.1).chain(*otherwise);
            return branches.flat_map(|branch| last_callees(ast, branch)).collect();
        }
        Stmt::Expr(value) | Stmt::Return(Some(value)) => Some(*value),
        Stmt::Decl(decl) => decl.items.last().and_then(|item| item.1),
        _ => None,
    };
    Vec::from_iter(value.and_then(|value| last_callee(ast, value)))
}

fn last_callee(ast: &Ast<'_>, at: ExprRef) -> Option<ExprRef> {
    match *ast.expr(at) {
        Expr::Call(callee, _) => Some(callee),
        Expr::Cast(_, value) => last_callee(ast, value),
        Expr::Assign(None, target, value) if matches!(ast.expr(target), Expr::Ident(_)) => {
            last_callee(ast, value)
        }
        _ => None,
    }
}

/// An unsupported statement if a call of `function` may change a static local that other code can
/// see; otherwise nothing. No contract can list such a variable.
pub(crate) fn refusal_of_static_locals(units: &[Unit<'_>], function: &str) -> String {
    let reach = Reach::of(units, &[function], None);
    let shared = if reach.has_unknown_callee(units) {
        let all = units.iter().flat_map(|unit| &unit.functions).map(|declared| declared.name);
        Reach::of(units, &Vec::from_iter(all), Some(function))
    } else if reach.undefined.contains(function) {
        Reach::of(units, &exported(units), Some(function))
    } else {
        Reach::of(units, &named_elsewhere(units, &reach.bodies), Some(function))
    };
    if shared.bodies.iter().any(|body| body.region.declares_state()) {
        "__cpa_unsupported(\"replaced call that may change a static local of another function\");"
            .into()
    } else {
        String::new()
    }
}

/// The functions with external linkage that a function without a body may call, with an effect on
/// the proof: code or a clause names them, or they have a contract. A harness is not among them.
fn exported<'a>(units: &[Unit<'a>]) -> Vec<&'a str> {
    let mut used = BTreeSet::new();
    for unit in units {
        used.extend(unit.exprs.iter().filter_map(|&at| unit.function_named(at)));
        for contract in &unit.ast.contracts {
            if let Owner::Function { declarator, .. } = &contract.owner {
                used.extend(declarator.name().map(|(name, _)| name));
            }
        }
    }
    let functions = units.iter().flat_map(|unit| &unit.functions);
    let external = functions.filter(|function| function.body.is_some() && !function.is_static);
    external.map(|function| function.name).filter(|name| used.contains(name)).collect()
}

/// The functions among `bodies` to which a contract clause, or code outside all these bodies,
/// refers.
fn named_elsewhere<'a>(units: &[Unit<'a>], bodies: &[Body<'_, 'a>]) -> Vec<&'a str> {
    let mut names = BTreeSet::new();
    for unit in units {
        let own = Vec::from_iter(bodies.iter().filter(|body| std::ptr::eq(body.region.unit, unit)));
        for &at in &unit.exprs {
            if let Some(name) = unit.function_named(at)
                && !own.iter().any(|body| body.region.contains(unit.ast.expr_range(at).0))
            {
                names.insert(name);
            }
        }
    }
    bodies.iter().map(|body| body.name).filter(|name| names.contains(name)).collect()
}
