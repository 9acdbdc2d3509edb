// SPDX-License-Identifier: Apache-2.0
//! Program startup: static initialisation and the arguments of the entry function.

use c_libc::EntryFunction;
use c_sema::implicit_code;
use cfa::ir::{AllocKind, Op, Span};
use cfa::{FuncId, NodeId, RegionId};
use cfa_passes::ArgumentVector;

use super::Lower;

impl Lower<'_> {
    /// Emits the startup edges: zero-initialisation, string literals, static initialisers in source
    /// order, and havocs of the parameters.
    pub(super) fn initialisation(&mut self, main: FuncId) -> NodeId {
        let entry = self.funcs[main.index()].body.expect("the entry function has a body").entry;
        let main_span = self.funcs[main.index()].span;
        self.initialise_library_globals();
        let mut ops = self.static_initialisers(main);
        let steps = self.entry_function(main).arguments();
        let strings_after =
            steps.iter().position(|step| step.precedes_strings).map(|at| ops.len() + at);
        ops.extend(steps.into_iter().map(|step| (step.op, main_span)));
        if ops.is_empty() {
            return entry;
        }
        let start = self.graph.node(main, true);
        let mut at = start;
        let last = ops.len() - 1;
        for (position, (op, span)) in ops.into_iter().enumerate() {
            let to = if position == last { entry } else { self.graph.node(main, false) };
            let otherwise = match op {
                Op::Assume { cond, truth: true } => Some(Op::Assume { cond, truth: false }),
                _ => None,
            };
            if strings_after == Some(position) {
                self.annotations.argument_strings = Some(self.graph.next_edge());
            }
            self.graph.edge(at, to, op, span);
            if let Some(op) = otherwise {
                let nowhere = self.graph.node(main, false);
                self.graph.edge(at, nowhere, op, span);
            }
            at = to;
        }
        start
    }

    /// The operations that initialise the objects with static storage duration, in their order.
    pub(super) fn static_initialisers(&mut self, main: FuncId) -> Vec<(Op, Span)> {
        let main_span = self.funcs[main.index()].span;
        let mut ops = Vec::new();
        for (file, (ast, source)) in (0..).zip(self.asts.iter().zip(self.sources)) {
            for (at, what) in implicit_code(ast, &source.text, self.options, self.sites.wanted()) {
                let construct = cfa::Construct::from(what).interfering();
                ops.push((Op::Unsupported { construct }, Span { file, start: at, end: at }));
            }
        }
        for (addr, text, character) in std::mem::take(&mut self.memory.texts) {
            for (at, unit) in (0..).zip(text) {
                let addr = self.exprs.displace(addr, at * i128::from(character.bits / 8));
                let value = self.exprs.constant(character, unit);
                ops.push((Op::Store { addr, value, region: RegionId::SHARED }, main_span));
            }
        }
        let mut inits = std::mem::take(&mut self.inits);
        inits.sort_by_key(|init| (init.span.file, init.span.start));
        for init in inits {
            ops.extend(init.ops.into_iter().map(|op| (op, init.span)));
        }
        ops.sort_by_key(|(op, _)| !matches!(op, Op::Zero { .. }));
        ops
    }

    fn entry_function(&mut self, main: FuncId) -> EntryFunction<'_> {
        EntryFunction {
            function: &self.funcs[main.index()],
            types: &self.signatures[main.index()].params,
            graph: &self.graph,
            vars: &self.vars,
            exprs: &mut self.exprs,
            word: self.machine.size_type(),
            has_memory_checks: self.checks.has_memory(),
        }
    }

    /// The vector `argv`, if the program uses `argc`.
    pub(super) fn argument_vector(&mut self, main: FuncId) -> Option<ArgumentVector> {
        let [count, pointer, ..] = self.funcs[main.index()].params[..] else { return None };
        let size = self.graph.edges.iter().find_map(|edge| match edge.op {
            Op::Alloc { kind: AllocKind::Arguments, size, .. } => Some(size),
            _ => None,
        })?;
        let is_wanted = !self.sites.wanted() && self.entry_function(main).uses_count();
        is_wanted.then_some(ArgumentVector { count, pointer, size })
    }
}
