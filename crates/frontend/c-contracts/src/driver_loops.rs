// SPDX-License-Identifier: Apache-2.0
//! The loops of a driver, at whose heads an object is between two calls of its library.
//!
//! ```text
//! static void use_ring(void) {
//!   struct ring *ring = 0;
//!   while (cpa_nondet_bool()) {              no: each iteration is a whole life
//!     ring = create();
//!     while (cpa_nondet_bool()) put(ring);   yes
//!     destroy(ring);
//!   }
//! }
//! ```
//!
//! The loops of the library itself never count, since an invariant may be broken there.

use std::collections::BTreeSet;

use c_sema::{Declaration, DeclarationKind};
use c_syntax::ast::{Expr, ExprRef, Range, Stmt, StmtRef, Unary};
use itertools::Itertools;

use crate::region::Region;
use crate::unit::Unit;

/// The starts of the names of the functions with which a driver chooses values.
const CHOICE_PREFIXES: [&str; 3] = ["__VERIFIER_nondet_", "cpa_nondet_", "nondet_"];

/// A loop at whose head a variable is between two calls.
#[derive(Clone, Copy)]
pub(crate) struct Boundary<'a> {
    /// The index of the unit.
    pub(crate) unit: usize,
    pub(crate) stmt: StmtRef,
    pub(crate) variable: &'a Declaration<'a>,
}

struct Loop {
    stmt: StmtRef,
    /// The part that is repeated.
    range: Range,
    /// Whether its condition chooses a value.
    is_chosen: bool,
    /// Whether it is a `for` loop with a condition, as those that fill an array are.
    is_counting: bool,
}

impl Loop {
    fn of(unit: &Unit<'_>, stmt: StmtRef) -> Option<Self> {
        let (first, end) = unit.ast.stmt_range(stmt);
        let (start, condition, is_counting) = match *unit.ast.stmt(stmt) {
            Stmt::DoWhile(_, cond) if matches!(unit.ast.expr(cond), Expr::Number("0")) => {
                return None;
            }
            Stmt::While(cond, _) | Stmt::DoWhile(_, cond) => (first, Some(cond), false),
            Stmt::For { init, cond, .. } => {
                (init.map_or(first, |init| unit.ast.stmt_range(init).1), cond, cond.is_some())
            }
            _ => return None,
        };
        let is_chosen = condition.is_some_and(|it| chooses(unit.region(unit.ast.expr_range(it))));
        Some(Self { stmt, range: (start, end), is_chosen, is_counting })
    }

    fn encloses(&self, other: &Self) -> bool {
        self.range.0 < other.range.0 && other.range.1 <= self.range.1
    }
}

fn callees<'a>(region: Region<'_, 'a>) -> impl Iterator<Item = &'a str> {
    region.exprs().filter_map(move |at| Some(region.unit.call(at)?.0))
}

fn chooses(region: Region<'_, '_>) -> bool {
    callees(region).any(|name| CHOICE_PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
}

/// The boundaries in the `entry` function, and in the functions that choose values and that the driver
/// calls, directly or through functions without parameters. If none of them chooses a value, the program
/// is no driver, and has no boundaries.
pub(crate) fn boundaries<'a>(units: &[Unit<'a>], entry: &str) -> Vec<Boundary<'a>> {
    let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
    let mut is_driver = false;
    let mut open =
        Vec::from_iter(units.iter().position(|it| it.defines(entry)).map(|it| (it, entry)));
    while let Some((index, name)) = open.pop() {
        if !seen.insert((index, name)) {
            continue;
        }
        let unit = &units[index];
        let definition = unit.declarations(name).find_map(|it| Some((it, it.body?)));
        let (function, body) = definition.expect("the unit defines it");
        let body = unit.region(unit.ast.stmt_range(body));
        let has_choice = chooses(body);
        is_driver |= has_choice;
        if name == entry || has_choice {
            let loops = body.stmts().filter_map(|stmt| Loop::of(unit, stmt)).collect();
            found.extend(DriverFunction { units, body, loops }.boundaries(index));
        } else if !function.ty.params.is_empty() {
            continue;
        }
        for callee in callees(body) {
            let home =
                [index].into_iter().chain(0..units.len()).find(|&it| units[it].defines(callee));
            open.extend(home.map(|home| (home, callee)));
        }
    }
    if is_driver { found } else { Vec::new() }
}

struct DriverFunction<'u, 'a> {
    units: &'u [Unit<'a>],
    body: Region<'u, 'a>,
    loops: Vec<Loop>,
}

impl<'a> DriverFunction<'_, 'a> {
    /// The boundaries of the function, which lies in the unit with the index `unit`.
    fn boundaries(&self, unit: usize) -> Vec<Boundary<'a>> {
        let mut found = Vec::new();
        for it in &self.loops {
            for variable in self.variables(it.range).unique_by(|variable| variable.at) {
                if self.is_set_up(it, variable)
                    && self.operates_on(it, variable)
                    && !self.repeats_life(it, variable)
                {
                    found.push(Boundary { unit, stmt: it.stmt, variable });
                }
            }
        }
        found
    }

    fn variables(&self, range: Range) -> impl Iterator<Item = &'a Declaration<'a>> {
        let unit = self.body.unit;
        let named = unit.region(range).exprs().filter_map(|at| unit.model.referent(at));
        named.filter(|it| matches!(it.kind, DeclarationKind::Object | DeclarationKind::Parameter))
    }

    fn uses(&self, range: Range, variable: &Declaration<'_>) -> bool {
        self.variables(range).any(|other| other.at == variable.at)
    }

    /// Whether the expression `at` is `variable` or its address.
    fn denotes(&self, at: ExprRef, variable: &Declaration<'_>) -> bool {
        match *self.body.unit.ast.expr(at) {
            Expr::Unary(Unary::AddrOf, inner) => self.denotes(inner, variable),
            Expr::Ident(_) => {
                self.body.unit.model.referent(at).is_some_and(|it| it.at == variable.at)
            }
            _ => false,
        }
    }

    /// Whether the code in `range` passes `variable` to a function of the program.
    fn passes(&self, range: Range, variable: &Declaration<'_>) -> bool {
        let unit = self.body.unit;
        unit.region(range).has_expr(|expr| {
            let Expr::Call(callee, arguments) = expr else { return false };
            arguments.iter().any(|&argument| self.denotes(argument, variable))
                && unit.function_named(*callee).is_none_or(|name| self.is_of_program(name))
        })
    }

    /// Whether `variable` is initialised or used before a loop.
    fn is_set_up(&self, it: &Loop, variable: &Declaration<'_>) -> bool {
        variable.at < it.range.0
            && (variable.initialiser.is_some()
                || variable.kind == DeclarationKind::Parameter
                || variable.has_file_scope()
                || self.uses((self.body.range.0, it.range.0), variable))
    }

    /// Whether the iterations of a loop are operations on `variable`, and do not just fill its members.
    fn operates_on(&self, it: &Loop, variable: &Declaration<'_>) -> bool {
        let is_outermost = !self.loops.iter().any(|outer| outer.encloses(it));
        self.passes(it.range, variable) || it.is_chosen || is_outermost && !it.is_counting
    }

    /// Whether a loop sets `variable` up for an inner loop, and no call has done so before.
    fn repeats_life(&self, it: &Loop, variable: &Declaration<'_>) -> bool {
        let before = (self.body.range.0, it.range.0);
        let is_constructed = variable.initialiser.is_some_and(|value| self.has_call(value))
            || self.constructs(before, variable);
        let mut inner = self.loops.iter().filter(|inner| it.encloses(inner));
        !is_constructed
            && inner.any(|inner| {
                self.uses(inner.range, variable)
                    && self.operates_on(inner, variable)
                    && self.constructs((it.range.0, inner.range.0), variable)
            })
    }

    /// Whether the code in `range` passes `variable` to a function of the program, or assigns it the
    /// result of one.
    fn constructs(&self, range: Range, variable: &Declaration<'_>) -> bool {
        self.passes(range, variable)
            || self.body.unit.region(range).has_expr(|expr| {
                matches!(*expr, Expr::Assign(_, target, value)
                    if self.denotes(target, variable) && self.has_call(value))
            })
    }

    /// Whether the expression `at` calls a function of the program.
    fn has_call(&self, at: ExprRef) -> bool {
        let region = self.body.unit.region(self.body.unit.ast.expr_range(at));
        callees(region).any(|name| self.is_of_program(name))
    }

    /// Whether the program defines a function, other than by including `<cpa.h>`.
    fn is_of_program(&self, name: &str) -> bool {
        !name.starts_with("cpa_") && self.units.iter().any(|unit| unit.defines(name))
    }
}
