// SPDX-License-Identifier: Apache-2.0
//! The effects of builtins that are expanded in place, which other operands must not observe.

use std::collections::BTreeSet;
use std::ops::Range as Edges;

use cfa::{Edge, Exprs, Op, Var, VarId};

use crate::Val;

/// The code that has been emitted so far.
#[derive(Clone, Copy)]
pub struct Code<'c> {
    /// The emitted edges, in the order of their creation.
    pub edges: &'c [Edge],
    /// The expressions of the emitted code.
    pub exprs: &'c Exprs,
    /// The variables of the emitted code.
    pub vars: &'c [Var],
}

/// The positions of inlined builtins with side effects in the list of emitted edges, for finding
/// operands whose order of evaluation matters.
#[derive(Default)]
pub struct InlinedEffects {
    /// The edge count after each `va_arg`.
    pub lists_read: Vec<usize>,
    /// The edge count after each atomic access.
    pub atomic_writes: Vec<usize>,
    /// The edges of `scanf` calls.
    pub scans: Vec<Edges<usize>>,
}

/// Through what an inlined builtin and another operand may affect each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Conflict {
    /// Both access memory, which need not be the same.
    Memory,
    /// Both use one variable.
    Variable,
}

impl InlinedEffects {
    /// How inlined builtins make the order of two unsequenced operands matter, if they do. Each operand is
    /// given by its edges and values. The conflicts are two uses of `va_arg`, an atomic and another
    /// memory access, and a `scanf` and a use of its destination.
    pub fn conflict(
        &self,
        Code { edges, exprs, vars: all }: Code<'_>,
        (left, left_values): (&Edges<usize>, &[Val]),
        (right, right_values): (&Edges<usize>, &[Val]),
    ) -> Option<Conflict> {
        let among = |found: &[usize], part: &Edges<usize>| {
            found.iter().any(|at| part.start < *at && *at <= part.end)
        };
        let touches = |part: &Edges<usize>| {
            edges[part.clone()].iter().any(|edge| {
                edge.op.accessed().is_some()
                    || matches!(edge.op, Op::Call { .. } | Op::Free { .. } | Op::Unsupported { .. })
                    || matches!(edge.op.as_object(), Some(cfa::ObjectOp::Copy { .. }))
            })
        };
        let atomic = |one, other| among(&self.atomic_writes, one) && touches(other);
        // Whether one operand uses a `scanf` destination of the other.
        let uses = |part: &Edges<usize>, values: &[Val], vars: &BTreeSet<VarId>| {
            let is_read = |expr| exprs.vars(expr).iter().any(|var| vars.contains(var));
            values.iter().flat_map(|value| value.variables(exprs)).any(|var| vars.contains(&var))
                || edges[part.clone()].iter().any(|edge| {
                    edge.op.written().is_some_and(|var| vars.contains(&var))
                        || edge.op.operands().into_iter().any(is_read)
                })
        };
        let scanned = |one: &Edges<usize>, other: &Edges<usize>, values: &[Val]| {
            let scans =
                self.scans.iter().filter(|scan| one.start <= scan.start && scan.end <= one.end);
            let conflicts = scans.filter_map(|scan| {
                let written = edges[scan.clone()].iter().filter_map(|edge| edge.op.written());
                let vars: BTreeSet<VarId> =
                    written.filter(|var| !all[var.index()].temporary).collect();
                let in_memory = (touches(scan) && touches(other)).then_some(Conflict::Memory);
                uses(other, values, &vars).then_some(Conflict::Variable).or(in_memory)
            });
            conflicts.max()
        };
        let lists = among(&self.lists_read, left) && among(&self.lists_read, right);
        (lists.then_some(Conflict::Variable))
            .max((atomic(left, right) || atomic(right, left)).then_some(Conflict::Memory))
            .max(scanned(left, right, right_values))
            .max(scanned(right, left, left_values))
    }
}
