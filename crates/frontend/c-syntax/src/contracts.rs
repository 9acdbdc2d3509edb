// SPDX-License-Identifier: Apache-2.0
//! The part of the syntax tree for function and loop contracts in the syntax of CBMC.

use crate::ast::{Declarator, ExprRef, Range, StmtRef};

/// The keyword of a clause.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClauseKind {
    /// A precondition.
    Requires,
    /// A postcondition.
    Ensures,
    /// What may be written.
    Assigns,
    /// What may be freed.
    Frees,
    /// A loop invariant.
    Invariant,
    /// The terms of a lexicographic ranking function.
    Decreases,
}

impl ClauseKind {
    pub(crate) const ALL: [Self; 6] = [
        Self::Requires,
        Self::Ensures,
        Self::Assigns,
        Self::Frees,
        Self::Invariant,
        Self::Decreases,
    ];

    /// The spelling of the clause's keyword.
    pub(crate) fn keyword(self) -> &'static str {
        match self {
            Self::Requires => "__CPROVER_requires",
            Self::Ensures => "__CPROVER_ensures",
            Self::Assigns => "__CPROVER_assigns",
            Self::Frees => "__CPROVER_frees",
            Self::Invariant => "__CPROVER_loop_invariant",
            Self::Decreases => "__CPROVER_decreases",
        }
    }

    /// Whether the clause lists targets, as in `a, b; condition: c`.
    pub(crate) fn has_targets(self) -> bool {
        matches!(self, Self::Assigns | Self::Frees)
    }
}

/// A clause such as `__CPROVER_requires(n > 0)`.
#[derive(Clone, Debug)]
pub struct Clause {
    /// The keyword of the clause.
    pub kind: ClauseKind,
    /// The range from the clause's keyword to its closing parenthesis.
    pub range: Range,
    /// Whether the clause is in the body of a function.
    pub is_in_function: bool,
    /// The condition, terms or targets of the clause; empty unless the clause belongs to a
    /// [`Contract`].
    pub operands: Vec<Operand>,
}

/// An expression of a clause.
#[derive(Clone, Copy, Debug)]
pub struct Operand {
    /// For a conditional target of `assigns` or `frees`, as in `c: x`, the condition `c`.
    pub condition: Option<ExprRef>,
    /// The condition, ranking term or target itself.
    pub value: ExprRef,
}

/// What a contract describes.
#[derive(Clone, Debug)]
pub enum Owner<'a> {
    /// A function.
    Function {
        /// The offset of the specifiers of the function's declaration.
        start: u32,
        /// The name and the parameters of the function.
        declarator: Declarator<'a>,
    },
    /// The loop with this body.
    Loop(StmtRef),
}

/// The clauses of one function declaration or loop.
#[derive(Clone, Debug)]
pub struct Contract<'a> {
    /// The function or loop that the clauses describe.
    pub owner: Owner<'a>,
    /// The positions of the clauses in [`Ast::clauses`](crate::ast::Ast::clauses).
    pub clauses: std::ops::Range<usize>,
}
