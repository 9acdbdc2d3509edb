// SPDX-License-Identifier: Apache-2.0
//! Eager bit-blasting: Z3's tactics reduce a formula to propositional logic, and CaDiCaL solves its
//! Tseitin encoding (Tseitin, 1968).
//!
//! On bounded model checking queries of 100,000 to 1,000,000 clauses, CaDiCaL typically took 0.1 to
//! 0.7 s where Z3's SAT solver took 1.9 to 4.8 s. Nothing is retained between checks. The encoding
//! is done here because Z3's tactic for it takes five times as long as all others together.

use std::ffi::CStr;
use std::time::Duration;

use rustc_hash::FxHashMap;
use smt::Error;
use smt::solver::{Limits, measured};
use z3::ast::{Ast, Bool};
use z3_sys::*;

use crate::context::{Context, Owned};
use crate::sat::{Literal, Sat};

/// Preprocessing and bit-blasting.
const TACTICS: [&CStr; 7] = [
    c"simplify",
    c"propagate-values",
    c"solve-eqs",
    c"elim-uncnstr",
    c"simplify",
    c"max-bv-sharing",
    c"bit-blast",
];

/// The answer to an eager check.
pub(crate) enum Decision {
    Sat(Owned<Z3_model>),
    Unsat,
    /// The formulas are not propositional after bit-blasting.
    Inapplicable,
}

/// Decides the conjunction of `formulas`.
pub(crate) fn decide(
    context: &Context,
    formulas: &[Bool],
    limits: &Limits,
) -> Result<Decision, Error> {
    let mut spent = Duration::ZERO;
    let prepared = measured(&mut spent, || {
        let goal = context.apply(&TACTICS, formulas, true, limits)?;
        Ok(Clauses::of(context, &goal)?.map(|clauses| (goal, clauses)))
    })?;
    let Some((goal, mut clauses)) = prepared else { return Ok(Decision::Inapplicable) };
    let rest = limits.timeout.map(|timeout| timeout.saturating_sub(spent));
    if crate::sat::solve(&mut clauses.sat, &Limits { timeout: rest, ..limits.clone() })? {
        clauses.model(&goal).map(Decision::Sat)
    } else {
        Ok(Decision::Unsat)
    }
}

/// The Tseitin encoding of a goal.
struct Clauses<'c> {
    context: &'c Context,
    sat: Sat,
    /// The literal of each subformula. The goal keeps the keys alive.
    literals: FxHashMap<Z3_ast, Literal>,
    /// The propositional variables of the goal.
    variables: Vec<(Z3_ast, Literal)>,
    truth: Literal,
}

impl<'c> Clauses<'c> {
    /// Encodes a goal; `None` if it is not propositional.
    fn of(context: &'c Context, goal: &Owned<Z3_goal>) -> Result<Option<Self>, Error> {
        let mut sat = Sat::default();
        let truth = sat.variable();
        sat.clause([truth]);
        let mut clauses =
            Clauses { context, sat, literals: FxHashMap::default(), variables: Vec::new(), truth };
        let mut formulas: Vec<Z3_ast> =
            context.formulas(goal)?.iter().map(Ast::get_z3_ast).collect();
        while let Some(formula) = formulas.pop() {
            let disjuncts = match clauses.connective(formula)? {
                (DeclKind::And, parts) => {
                    formulas.extend(parts);
                    continue;
                }
                (DeclKind::Or, parts) => parts,
                _ => vec![formula],
            };
            let literals: Option<Vec<Literal>> = disjuncts
                .into_iter()
                .map(|part| clauses.literal(part))
                .collect::<Result<_, Error>>()?;
            let Some(literals) = literals else { return Ok(None) };
            clauses.sat.clause(literals);
        }
        Ok(Some(clauses))
    }

    /// The literal of a formula; `None` if it is not propositional.
    fn literal(&mut self, formula: Z3_ast) -> Result<Option<Literal>, Error> {
        let mut open = vec![formula];
        while let Some(&next) = open.last() {
            if self.literals.contains_key(&next) {
                open.pop();
                continue;
            }
            let (operator, operands) = self.connective(next)?;
            let missing = open.len();
            open.extend(operands.iter().filter(|&operand| !self.literals.contains_key(operand)));
            if open.len() > missing {
                continue;
            }
            let operands: Vec<Literal> =
                operands.iter().map(|operand| self.literals[operand]).collect();
            let Some(literal) = self.gate(next, operator, &operands) else { return Ok(None) };
            self.literals.insert(next, literal);
            open.pop();
        }
        Ok(Some(self.literals[&formula]))
    }

    /// Encodes one gate, given the literals of its inputs.
    fn gate(
        &mut self,
        formula: Z3_ast,
        operator: DeclKind,
        operands: &[Literal],
    ) -> Option<Literal> {
        Some(match (operator, operands) {
            (DeclKind::True, _) => self.truth,
            (DeclKind::False, _) => -self.truth,
            (DeclKind::Not, &[x]) => -x,
            (DeclKind::And, _) => self.conjunction(operands.iter().copied()),
            (DeclKind::Or, _) => -self.conjunction(operands.iter().map(|&x| -x)),
            (DeclKind::Implies, &[x, y]) => -self.conjunction([x, -y].into_iter()),
            (DeclKind::Ite, &[c, x, y]) => {
                let result = self.sat.variable();
                for (c, x) in [(c, x), (-c, y)] {
                    self.sat.clause([-c, -x, result]);
                    self.sat.clause([-c, x, -result]);
                }
                // Redundant clauses that strengthen unit propagation.
                self.sat.clause([-x, -y, result]);
                self.sat.clause([x, y, -result]);
                result
            }
            (DeclKind::Eq | DeclKind::Iff, &[x, y]) => -self.difference(x, y),
            (DeclKind::Xor, &[x, ref rest @ ..]) => {
                rest.iter().fold(x, |x, &y| self.difference(x, y))
            }
            (DeclKind::Uninterpreted, []) if self.is_bool(formula) => {
                let literal = self.sat.variable();
                self.variables.push((formula, literal));
                literal
            }
            _ => return None,
        })
    }

    fn conjunction(&mut self, operands: impl Iterator<Item = Literal> + Clone) -> Literal {
        let result = self.sat.variable();
        for x in operands.clone() {
            self.sat.clause([-result, x]);
        }
        self.sat.clause(operands.map(|x| -x).chain([result]));
        result
    }

    fn difference(&mut self, x: Literal, y: Literal) -> Literal {
        let result = self.sat.variable();
        for (x, y) in [(x, y), (-x, -y)] {
            self.sat.clause([x, y, -result]);
            self.sat.clause([x, -y, result]);
        }
        result
    }

    /// Converts the SAT assignment to a model of the formulas from which `goal` was derived.
    fn model(&self, goal: &Owned<Z3_goal>) -> Result<Owned<Z3_model>, Error> {
        let (context, c) = (self.context, self.context.raw());
        let values: [Bool; 2] = [context.truth(false)?, context.truth(true)?];
        // SAFETY: the goal keeps the variables alive.
        unsafe {
            let model = context.own(Z3_mk_model(c))?;
            for &(variable, literal) in &self.variables {
                let value = values[usize::from(self.sat.value(literal))].get_z3_ast();
                Z3_add_const_interp(c, model.raw, context.declaration(variable)?, value);
                context.error()?;
            }
            context.own(Z3_goal_convert_model(c, goal.raw, model.raw))
        }
    }

    fn is_bool(&self, ast: Z3_ast) -> bool {
        let c = self.context.raw();
        // SAFETY: the goal keeps the term alive.
        unsafe {
            Z3_get_sort(c, ast).is_some_and(|sort| Z3_get_sort_kind(c, sort) == SortKind::Bool)
        }
    }

    /// The operator and operands of a term. Goals have millions of nodes, so this avoids the
    /// reference counting of `Ast::children`.
    fn connective(&self, ast: Z3_ast) -> Result<(DeclKind, Vec<Z3_ast>), Error> {
        let (context, c) = (self.context, self.context.raw());
        // SAFETY: the goal keeps the term and its operands alive.
        unsafe {
            if Z3_get_ast_kind(c, ast) != AstKind::App {
                return Ok((DeclKind::Uninterpreted, Vec::new()));
            }
            let app = context.checked(Z3_to_app(c, ast))?;
            let kind = Z3_get_decl_kind(c, context.checked(Z3_get_app_decl(c, app))?);
            let args = (0..Z3_get_app_num_args(c, app)).map(|i| Z3_get_app_arg(c, app, i));
            Ok((kind, context.checked(args.collect())?))
        }
    }
}
