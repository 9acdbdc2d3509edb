// SPDX-License-Identifier: Apache-2.0
//! Encodes the operations of a program as SMT terms.
//!
//! The encoding gives strongest postconditions over machine integers (Wendler, 2010, section 2.2).
//!
//! ```
//! use cfa_smt::{Encoder, Encoding};
//!
//! let text = "int input(void), y; int main() { int x = input(); y = x * x; }";
//! let source = cfa::Source { name: "a.c".into(), text: text.into() };
//! let program = std::sync::Arc::new(cfa_c::load(&[source], &Default::default())?);
//! let encode = |e| Encoder::new(program.clone(), e).check_program(&mut smt::Terms::new());
//! assert!(encode(Encoding::Bitvector).is_ok());
//! assert!(encode(Encoding::Integer).is_err());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Division by zero and oversized shifts take their SMT-LIB values; replay rejects counterexamples
//! that execute them. The crate is independent of the interpreter, so that each checks the other.
//!
//! - `bitvector`, `float`: the bit-precise [`Encoding::Bitvector`].
//! - `integer`: [`Encoding::Integer`], exact on linear programs and [`Inexact`] otherwise.
//! - `memory`: one array per points-to region.
//! - `counterexample`: from models to inputs and initial memory.
//! - `decode`: from terms back to expressions, by [`Decoder`].

mod bitvector;
mod counterexample;
mod decode;
mod float;
mod integer;
mod memory;

use std::sync::Arc;

use cfa::ir::{CmpOp, Expr, ExprKind, IntTy, Op, Scope};
use cfa::{EdgeId, ExprId, Program, VarId};
use cpa_core::{Step, Stop};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};
use smt::path::{PathFormula, Stmt};
use smt::{BvCmp, Sort, SymId, TermId, Terms, Value};
use smt_z3::{Z3Config, Z3Logic};
use thiserror::Error;

pub use decode::Decoder;

/// The theory in which machine integers are encoded.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Encoding {
    /// Fixed-size bit-vectors, exact.
    #[default]
    Bitvector,
    /// Bounded integers with explicit wrap-around; only for linear programs without memory or
    /// floats.
    Integer,
}

/// An expression that the integer encoding cannot represent exactly.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("{operator} has no exact linear integer encoding")]
pub struct Inexact {
    /// The operator, for a message.
    pub operator: &'static str,
}

/// An encoding failure after [`Encoder::check_program`] has succeeded is an internal error.
impl From<Inexact> for Stop {
    fn from(inexact: Inexact) -> Self {
        Stop::Internal(format!("unexpected encoding failure: {inexact}"))
    }
}

/// Translates the expressions and steps of one program into SMT terms, and caches the results. All
/// calls must use the same [`Terms`].
pub struct Encoder {
    program: Arc<Program>,
    encoding: Encoding,
    symbols: Vec<Option<SymId>>,
    vars: FxHashMap<SymId, VarId>,
    values: FxHashMap<ExprId, TermId>,
    truths: FxHashMap<ExprId, TermId>,
    intervals: FxHashMap<ExprId, Interval>,
    uses_memory: bool,
    has_floats: bool,
    /// Edges that set new objects to zero.
    fresh_zeros: FxHashSet<EdgeId>,
}

impl Encoder {
    /// An encoder for `program`.
    pub fn new(program: Arc<Program>, encoding: Encoding) -> Self {
        let symbols = vec![None; program.vars.len()];
        Self {
            uses_memory: memory::uses_memory(&program),
            has_floats: program.exprs.ids().any(|id| program.exprs.get(id).kind.is_float()),
            fresh_zeros: memory::fresh_zeros(&program),
            program,
            encoding,
            symbols,
            vars: FxHashMap::default(),
            values: FxHashMap::default(),
            truths: FxHashMap::default(),
            intervals: FxHashMap::default(),
        }
    }

    /// The program that is being encoded.
    pub fn program(&self) -> &Arc<Program> {
        &self.program
    }

    /// The encoding in use.
    pub fn encoding(&self) -> Encoding {
        self.encoding
    }

    /// The logic for incremental solvers; `None` selects the general solver. These logics require
    /// array elimination.
    pub fn logic(&self) -> Option<Z3Logic> {
        // The general solver is faster on memory, unless there are floating-point circuits.
        let general = self.encoding == Encoding::Bitvector && self.uses_memory && !self.has_floats;
        (!general).then(|| self.theory())
    }

    /// The configuration of Z3 for one-shot path queries.
    pub fn whole_paths(&self) -> Z3Config {
        Z3Config { logic: Some(self.theory()), eliminate_arrays: true, ..Z3Config::default() }
    }

    fn theory(&self) -> Z3Logic {
        match self.encoding {
            Encoding::Bitvector => Z3Logic::QfBv,
            Encoding::Integer => Z3Logic::QfLia,
        }
    }

    /// The logic for interpolation; the general solver is faster unless the program uses floats.
    pub fn interpolation_logic(&self) -> Option<Z3Logic> {
        self.logic().filter(|_| self.has_floats)
    }

    /// Checks that the whole program can be encoded. After success, encoding its edges cannot fail.
    ///
    /// # Errors
    /// Names the first operation without an exact encoding.
    pub fn check_program(&mut self, terms: &mut Terms) -> Result<(), Inexact> {
        let program = Arc::clone(&self.program);
        if self.encoding == Encoding::Bitvector {
            // The entry edges initialise memory and must not execute twice.
            let again = self.uses_memory && !program.node(program.entry).entering.is_empty();
            return if again {
                Err(Inexact { operator: "memory before a loop at the entry" })
            } else {
                Ok(())
            };
        }
        for edge in program.edges.iter() {
            match &edge.op {
                Op::Assume { cond, .. } => {
                    self.truth(terms, *cond)?;
                }
                Op::Assign { value, .. } => {
                    self.value(terms, *value)?;
                }
                Op::Call { args, .. } => {
                    for &arg in args {
                        self.value(terms, arg)?;
                    }
                }
                Op::Skip | Op::Havoc { .. } | Op::Unsupported { .. } => {}
                Op::Load { .. }
                | Op::Store { .. }
                | Op::Alloc { .. }
                | Op::Free { .. }
                | Op::Zero { .. } => {
                    return Err(Inexact { operator: "memory" });
                }
                Op::Object(_) => cfa::removed_by_passes(),
            }
        }
        Ok(())
    }

    /// The symbol of a variable.
    pub fn symbol(&mut self, terms: &mut Terms, var: VarId) -> SymId {
        if let Some(symbol) = self.symbols[var.index()] {
            return symbol;
        }
        let data = &self.program.vars[var.index()];
        let symbol = match self.encoding {
            Encoding::Bitvector => terms.symbol(&data.name, Sort::Bv(data.ty.bits)),
            Encoding::Integer => terms.bounded_symbol(&data.name, data.ty.min(), data.ty.max()),
        };
        self.symbols[var.index()] = Some(symbol);
        self.vars.insert(symbol, var);
        symbol
    }

    /// The variable of a symbol; `None` for auxiliary symbols.
    pub fn variable(&self, symbol: SymId) -> Option<VarId> {
        self.vars.get(&symbol).copied()
    }

    /// Converts a scalar model value to a machine integer of type `ty`.
    pub fn integer(&self, value: Value, ty: IntTy) -> i128 {
        match value {
            Value::Bool(b) => i128::from(b),
            Value::Bv { bits, .. } => {
                ty.wrap(i128::try_from(bits).expect("machine integers have at most 64 bits"))
            }
            Value::Int(n) => ty.wrap(n),
            Value::Array(_) => unreachable!("variables hold numbers"),
        }
    }

    /// Converts a machine integer of type `ty` to a model value.
    pub fn model_value(&self, value: i128, ty: IntTy) -> Value {
        match self.encoding {
            Encoding::Bitvector => Value::Bv { width: ty.bits, bits: bit_pattern(value, ty) },
            Encoding::Integer => Value::Int(value),
        }
    }

    /// Encodes an expression over the variables at SSA index 0.
    ///
    /// # Errors
    /// If the integer encoding cannot represent it.
    pub fn value(&mut self, terms: &mut Terms, expr: ExprId) -> Result<TermId, Inexact> {
        if let Some(&known) = self.values.get(&expr) {
            return Ok(known);
        }
        let data = self.expr(expr);
        let term = match data.kind {
            ExprKind::Var(var) => {
                let symbol = self.symbol(terms, var);
                terms.var(symbol, 0)
            }
            ExprKind::Cmp(..)
            | ExprKind::FloatCmp(..)
            | ExprKind::Not(_)
            | ExprKind::And(..)
            | ExprKind::Or(..) => {
                let truth = self.truth(terms, expr)?;
                let one = self.constant(terms, 1, data.ty);
                let zero = self.constant(terms, 0, data.ty);
                terms.ite(truth, one, zero)
            }
            ExprKind::Ite(cond, then, other) => {
                let cond = self.truth(terms, cond)?;
                let then = self.value(terms, then)?;
                let other = self.value(terms, other)?;
                terms.ite(cond, then, other)
            }
            ExprKind::Const(value) => self.constant(terms, value, data.ty),
            ExprKind::Unary(..) | ExprKind::Binary(..) | ExprKind::Cast(_) => match self.encoding {
                Encoding::Bitvector => self.bitvector_value(terms, &data)?,
                Encoding::Integer => self.integer_value(terms, expr)?,
            },
            ExprKind::Float(..)
            | ExprKind::FloatFn(..)
            | ExprKind::FloatFromInt(..)
            | ExprKind::FloatToInt(..)
            | ExprKind::FloatToFloat(..) => match self.encoding {
                Encoding::Bitvector => self.float_value(terms, &data)?,
                Encoding::Integer => return Err(FLOAT),
            },
            ExprKind::Pointer(_) => cfa::removed_by_passes(),
        };
        self.values.insert(expr, term);
        Ok(term)
    }

    /// Encodes the condition that an expression is non-zero.
    ///
    /// # Errors
    /// If the integer encoding cannot represent it.
    pub fn truth(&mut self, terms: &mut Terms, expr: ExprId) -> Result<TermId, Inexact> {
        if let Some(&known) = self.truths.get(&expr) {
            return Ok(known);
        }
        let data = self.expr(expr);
        let term = match data.kind {
            ExprKind::Cmp(op, left, right) => {
                let ty = self.expr(left).ty;
                let left = self.value(terms, left)?;
                let right = self.value(terms, right)?;
                self.compare(terms, op, ty, left, right)
            }
            ExprKind::FloatCmp(op, _, left, right) => {
                if self.encoding == Encoding::Integer {
                    return Err(FLOAT);
                }
                let left = self.value(terms, left)?;
                let right = self.value(terms, right)?;
                float::compare(terms, op, left, right)
            }
            ExprKind::Not(arg) => {
                let arg = self.truth(terms, arg)?;
                terms.not(arg)
            }
            ExprKind::And(left, right) => {
                let left = self.truth(terms, left)?;
                let right = self.truth(terms, right)?;
                terms.and(left, right)
            }
            ExprKind::Or(left, right) => {
                let left = self.truth(terms, left)?;
                let right = self.truth(terms, right)?;
                terms.or(left, right)
            }
            ExprKind::Ite(cond, then, other) => {
                let cond = self.truth(terms, cond)?;
                let then = self.truth(terms, then)?;
                let other = self.truth(terms, other)?;
                terms.ite(cond, then, other)
            }
            ExprKind::Const(value) => terms.bool(value != 0),
            _ => {
                let value = self.value(terms, expr)?;
                let zero = self.constant(terms, 0, data.ty);
                let is_zero = terms.eq(value, zero);
                terms.not(is_zero)
            }
        };
        self.truths.insert(expr, term);
        Ok(term)
    }

    /// Translates a step into statements over SMT terms, such as assignments and assumptions. The
    /// step must not enter or leave a recursive activation. Steps from the program entry also
    /// initialise memory.
    ///
    /// # Errors
    /// If the integer encoding cannot represent an expression.
    pub fn statements(&mut self, terms: &mut Terms, step: Step) -> Result<Vec<Stmt>, Inexact> {
        let program = Arc::clone(&self.program);
        let mut statements = self.effect(terms, step)?;
        if self.uses_memory
            && !matches!(step, Step::Leave(_))
            && step.source(&program) == program.entry
        {
            statements.splice(..0, self.start(terms));
        }
        Ok(statements)
    }

    /// Encodes a step that may enter or leave a function at recursion depth `activation`. Calls
    /// save the outer activation's locals in auxiliary symbols; returns restore them.
    ///
    /// # Errors
    /// If the integer encoding cannot represent an expression.
    pub fn statements_of_activation(
        &mut self,
        terms: &mut Terms,
        step: Step,
        activation: u32,
    ) -> Result<Vec<Stmt>, Inexact> {
        let program = Arc::clone(&self.program);
        let (Op::Call { callee, args, result }, true) =
            (&program.edge(step.edge()).op, activation > 0)
        else {
            return self.statements(terms, step);
        };
        let data = program.func(*callee);
        let locals: Vec<SymId> = (0..program.vars.len())
            .map(VarId::new)
            .filter(|&var| program.var(var).scope == Scope::Local(*callee))
            .map(|var| self.symbol(terms, var))
            .collect();
        let saved: Vec<SymId> =
            locals.iter().map(|&local| numbered_copy(terms, local, activation)).collect();
        let mut statements = Vec::new();
        // Arguments and results pass between activations through temporaries.
        match step {
            Step::Edge(_) => return self.statements(terms, step),
            Step::Enter(_) => {
                let params: Vec<SymId> =
                    data.params.iter().map(|&param| self.symbol(terms, param)).collect();
                let passed: Vec<SymId> =
                    params.iter().map(|&param| numbered_copy(terms, param, 0)).collect();
                for (&passed, &arg) in passed.iter().zip(args) {
                    statements.push(Stmt::Assign(passed, self.value(terms, arg)?));
                }
                statements.extend(moves(terms, &locals, &saved));
                statements.extend(moves(terms, &passed, &params));
            }
            Step::Leave(_) => {
                let returned = match (result, data.ret) {
                    (Some(result), Some(ret)) => {
                        let (ret, result) = (self.symbol(terms, ret), self.symbol(terms, *result));
                        let passed = numbered_copy(terms, ret, 0);
                        statements.extend(moves(terms, &[ret], &[passed]));
                        moves(terms, &[passed], &[result])
                    }
                    _ => Vec::new(),
                };
                statements.extend(moves(terms, &saved, &locals));
                statements.extend(returned);
            }
        }
        Ok(statements)
    }

    fn effect(&mut self, terms: &mut Terms, step: Step) -> Result<Vec<Stmt>, Inexact> {
        let program = Arc::clone(&self.program);
        Ok(match step {
            Step::Edge(edge) => match &program.edges[edge.index()].op {
                Op::Skip | Op::Unsupported { .. } => Vec::new(),
                Op::Assume { cond, truth } => {
                    let cond = self.truth(terms, *cond)?;
                    vec![Stmt::Assume(if *truth { cond } else { terms.not(cond) })]
                }
                Op::Assign { var, value } => {
                    let value = self.value(terms, *value)?;
                    vec![Stmt::Assign(self.symbol(terms, *var), value)]
                }
                Op::Havoc { var, .. } => vec![Stmt::Havoc(self.symbol(terms, *var))],
                Op::Load { .. }
                | Op::Store { .. }
                | Op::Alloc { .. }
                | Op::Free { .. }
                | Op::Zero { .. } => self.memory(terms, edge)?,
                Op::Call { .. } => unreachable!("the location CPA enters calls"),
                Op::Object(_) => cfa::removed_by_passes(),
            },
            Step::Enter(edge) => {
                let Op::Call { callee, args, .. } = &program.edges[edge.index()].op else {
                    unreachable!("only call edges are entered")
                };
                // Without recursion the parameters do not occur in the arguments, so sequential
                // assignment equals parallel assignment.
                let params = &program.funcs[callee.index()].params;
                let mut statements = Vec::with_capacity(args.len());
                for (&param, &arg) in params.iter().zip(args) {
                    let value = self.value(terms, arg)?;
                    statements.push(Stmt::Assign(self.symbol(terms, param), value));
                }
                statements
            }
            Step::Leave(edge) => {
                let Op::Call { callee, result, .. } = &program.edges[edge.index()].op else {
                    unreachable!("only call edges are left")
                };
                match (result, program.funcs[callee.index()].ret) {
                    (Some(result), Some(ret)) => {
                        let ret = self.symbol(terms, ret);
                        let value = terms.var(ret, 0);
                        vec![Stmt::Assign(self.symbol(terms, *result), value)]
                    }
                    _ => Vec::new(),
                }
            }
        })
    }

    /// The input consumed by `step` and its type, if the step is a havoc. `path` must end with
    /// `step`.
    pub fn input(
        &mut self,
        terms: &mut Terms,
        path: &PathFormula,
        step: Step,
    ) -> Option<(TermId, IntTy)> {
        let Op::Havoc { var, .. } = self.program.edge(step.edge()).op else { return None };
        let symbol = self.symbol(terms, var);
        Some((path.value(terms, symbol), self.program.var(var).ty))
    }

    fn expr(&self, expr: ExprId) -> Expr {
        self.program.exprs.get(expr).clone()
    }

    /// The comparison of two values of type `ty`.
    pub fn compare(
        &self,
        terms: &mut Terms,
        op: CmpOp,
        ty: IntTy,
        left: TermId,
        right: TermId,
    ) -> TermId {
        let (lt, le) = if ty.signed { (BvCmp::Slt, BvCmp::Sle) } else { (BvCmp::Ult, BvCmp::Ule) };
        match (op, self.encoding) {
            (CmpOp::Eq, _) => terms.eq(left, right),
            (CmpOp::Ne, _) => {
                let equal = terms.eq(left, right);
                terms.not(equal)
            }
            (CmpOp::Lt, Encoding::Bitvector) => terms.bv_cmp(lt, left, right),
            (CmpOp::Le, Encoding::Bitvector) => terms.bv_cmp(le, left, right),
            (CmpOp::Lt, Encoding::Integer) => terms.int_lt(left, right),
            (CmpOp::Le, Encoding::Integer) => terms.int_le(left, right),
        }
    }

    /// The constant term for `value` of type `ty`, in the encoding in use.
    pub fn constant(&self, terms: &mut Terms, value: i128, ty: IntTy) -> TermId {
        match self.encoding {
            Encoding::Bitvector => terms.bv(ty.bits, bit_pattern(value, ty)),
            Encoding::Integer => terms.int(value),
        }
    }
}

fn bit_pattern(value: i128, ty: IntTy) -> u128 {
    value.rem_euclid(1 << ty.bits).unsigned_abs()
}

const FLOAT: Inexact = Inexact { operator: "floating-point arithmetic" };

/// An auxiliary symbol with the sort and bounds of `symbol`.
fn numbered_copy(terms: &mut Terms, symbol: SymId, number: u32) -> SymId {
    let name = format!("{}!{number}", terms.symbol_name(symbol));
    match terms.symbol_bounds(symbol) {
        Some((low, high)) => terms.bounded_symbol(&name, low, high),
        None => terms.symbol(&name, terms.symbol_sort(symbol)),
    }
}

/// Assigns `from[i]` to `to[i]`, in order.
fn moves(terms: &mut Terms, from: &[SymId], to: &[SymId]) -> Vec<Stmt> {
    from.iter().zip(to).map(|(&from, &to)| Stmt::Assign(to, terms.var(from, 0))).collect()
}

#[cfg(test)]
mod api_tests;
