// SPDX-License-Identifier: Apache-2.0
//! Summaries: the intermediate representation of what replaces a loop.

use std::collections::BTreeMap;

use cfa::{ExprId, Exprs, IntTy, Name, VarId};

use crate::modified::Modified;

/// How a summary relates to its loop.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fidelity {
    /// An over-approximation: proofs carry over to the loop, counterexamples may be spurious.
    Over,
    /// An acceleration: proofs and counterexamples carry over.
    Exact,
}

/// A statement of a summary. Expressions belong to [`Summary::exprs`].
#[derive(Clone, Debug)]
pub(crate) enum Stmt {
    /// Assigns nondeterministic values.
    Havoc(Modified),
    /// Declares an auxiliary variable; without a value it is nondeterministic.
    Let(VarId, IntTy, Option<ExprId>),
    /// Assigns to a variable of the program, converting the value to its type.
    Assign(VarId, ExprId),
    /// Blocks the executions in which the guard does not have the given truth value.
    Assume(Guard, bool),
    /// Blocks all executions.
    Stop,
    /// A proof obligation: it is a violation if the guard is false.
    Assert(Guard),
    If(Guard, Vec<Stmt>, Vec<Stmt>),
    /// Executes the body and the step once, then assumes the loop condition to be false. A `break`
    /// continues with the next statement.
    LastIteration,
    /// Executes the body and the step once, and then the statements, unless a `break` skips them.
    Iteration(Vec<Stmt>),
    /// Executes the original loop from its head.
    Loop,
    /// A comment for the reader of the emitted program.
    Comment(&'static str),
}

/// A condition that a statement of a summary tests, assumes or asserts. It is unrelated to the
/// guards of checks.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Guard {
    /// The condition of the loop, with its side effects.
    LoopCondition,
    Expr(ExprId),
    /// An expression that the program evaluates next, to be printed with its own arithmetic.
    AsWritten(ExprId),
}

/// What a strategy puts in place of a loop. It runs after the first clause of a `for`.
#[derive(Clone, Debug)]
pub struct Summary {
    /// How the summary relates to the loop.
    pub fidelity: Fidelity,
    pub(crate) stmts: Vec<Stmt>,
    pub(crate) exprs: Exprs,
    /// The C names of the variables that the summary mentions. Auxiliary variables are numbered
    /// after those of the program.
    pub(crate) names: BTreeMap<VarId, Name>,
}

impl Summary {
    /// The exact summary that just executes the original loop.
    pub(crate) fn identity() -> Self {
        Self {
            fidelity: Fidelity::Exact,
            stmts: vec![Stmt::Loop],
            exprs: Exprs::new(),
            names: BTreeMap::new(),
        }
    }
}
