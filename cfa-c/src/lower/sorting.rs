// SPDX-License-Identifier: Apache-2.0
//! `qsort` and `bsearch`. The sequence of comparisons is unspecified, so a comparator that writes,
//! prints, terminates or reaches an error is unsupported.

use cfa::ids::{FuncId, NodeId};
use cfa::ir::{HavocOrigin, IntTy, Op};

use crate::ast::Range;
use crate::types::Type;
use c_libc::called_name;

use super::call::Call;
use super::unsequenced::ProgramEffects;
use super::{Lower, Val};

/// The models that call a comparator.
const SORTING: [&str; 6] = ["qsort", "bsearch", "__qsort_1", "__qsort_2", "__qsort_4", "__qsort_8"];

impl<'a> Lower<'a> {
    /// Lowers a call of `qsort` or `bsearch`; `None` for other functions. Integer-sized elements
    /// are moved as integers.
    pub(super) fn sorting(&mut self, func: FuncId, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, args, range, .. } = *call;
        if !SORTING.contains(&name) {
            return None;
        }
        let size = if name == "qsort" {
            args.get(2).and_then(|size| self.constant_value(*size))
        } else {
            None
        };
        let special = size.and_then(|size| self.library_function(&format!("__qsort_{size}")));
        let params = self.signatures[func.index()].params.clone();
        let mut values = self.values(call, &params);
        self.check_preconditions(call, &values);
        let called = special.filter(|_| values.len() == 4).unwrap_or(func);
        if called != func {
            values.remove(2);
        }
        self.sorts.insert(called);
        Some(self.call_values(called, values, range))
    }

    /// A nondeterministic Boolean that breaks ties between equal elements.
    pub(super) fn choice_of_sorting(&mut self, range: Range) -> Val {
        let var = self.temporary(IntTy { bits: 8, signed: false });
        let what = format!("choice of '{}' between equal elements", called_name(&self.cx.name));
        self.emit(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what: what.into() } }, range);
        self.truth_of(var, Type::Bool)
    }

    /// Marks calls with impure comparators as unsupported.
    pub(super) fn reject_impure_comparators(&mut self, known: &mut ProgramEffects<'_>) {
        for func in std::mem::take(&mut self.sorts) {
            let calls = |op: &Op| matches!(op, Op::Call { callee, .. } if *callee == func);
            let compared: Vec<FuncId> = (self.graph.edges.iter())
                .filter(|edge| self.graph.func(edge.src) == func)
                .filter_map(|edge| match edge.op {
                    Op::Call { callee, .. } => Some(callee),
                    _ => None,
                })
                .collect();
            if compared.into_iter().all(|compare| self.only_compares(compare, known)) {
                continue;
            }
            let places: Vec<usize> =
                (0..self.graph.edges.len()).filter(|at| calls(&self.graph.edges[*at].op)).collect();
            for at in places {
                let (src, span) = (self.graph.edges[at].src, self.graph.edges[at].span);
                let next = self.graph.node(self.graph.func(src), false);
                self.graph.edges[at].src = next;
                let name = called_name(&self.funcs[func.index()].name);
                let what = format!("'{name}' with a comparator that has side effects");
                self.graph.edge(src, next, Op::Unsupported { construct: what.into() }, span);
            }
        }
    }

    fn only_compares(&self, compare: FuncId, known: &mut ProgramEffects<'_>) -> bool {
        let (pure, functions) = self.is_pure(compare, known);
        let inside = |node: NodeId| functions.contains(&self.graph.func(node));
        let has_body = |name: &str| {
            let mut namesakes = self.funcs.iter().filter(|func| *func.name == *name).peekable();
            namesakes.peek().is_some() && namesakes.all(|func| func.body.is_some())
        };
        let calls_others = || {
            let of_library = |node: NodeId| {
                self.funcs[self.graph.func(node).index()].span.file as usize >= self.library
            };
            let input =
                |name: &str, node| name.starts_with("__VERIFIER_nondet") && of_library(node);
            let mut sites =
                self.calls.iter().filter(|(name, node, _)| inside(*node) && !input(name, *node));
            sites.any(|(name, ..)| !has_body(name) || self.links.is_noreturn(name))
        };
        let unsupported = || {
            self.graph
                .edges
                .iter()
                .any(|edge| matches!(edge.op, Op::Unsupported { .. }) && inside(edge.src))
        };
        pure && !calls_others()
            && !self.labels.iter().any(|(_, node)| inside(*node))
            && !unsupported()
    }
}
