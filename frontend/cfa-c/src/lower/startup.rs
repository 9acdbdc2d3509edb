// SPDX-License-Identifier: Apache-2.0
//! Program startup: static initialisation and the arguments of the entry function.

use cfa::ids::{FuncId, NodeId, RegionId, VarId};
use cfa::ir::{AllocKind, BinOp, CmpOp, HavocOrigin, IntTy, Op, Span};
use cfa_passes::ArgumentVector;

use crate::types::Type;

use super::Lower;

impl Lower<'_> {
    /// Emits the startup edges: string literals, zero-initialisation, static initialisers in source
    /// order, and havocs of the parameters.
    pub(super) fn initialisation(&mut self, main: FuncId) -> NodeId {
        let entry = self.funcs[main.index()].body.expect("the entry function has a body").entry;
        let (main_span, params) =
            (self.funcs[main.index()].span, self.funcs[main.index()].params.clone());
        let mut ops: Vec<(Op, Span)> = self.implicit_code().collect();
        self.initialise_library_globals();
        let mut inits = std::mem::take(&mut self.inits);
        inits.sort_by_key(|init| (init.span.file, init.span.start));
        for init in inits {
            ops.extend(init.ops.into_iter().map(|op| (op, init.span)));
        }
        let size_type = self.machine.size_type();
        for (addr, text, character) in std::mem::take(&mut self.memory.texts) {
            for (at, unit) in (0..).zip(text) {
                let addr = self.exprs.displace(addr, at * i128::from(character.bits / 8));
                let value = self.exprs.constant(character, unit);
                ops.push((Op::Store { addr, value, region: RegionId::SHARED }, main_span));
            }
        }
        ops.sort_by_key(|(op, _)| !matches!(op, Op::Zero { .. }));
        let has_strings = self.has_argument_strings(main);
        let has_count = has_strings || self.is_argument_count(main);
        let (mut count, mut end_of_vector) = (None, None);
        for (at, var) in params.into_iter().enumerate() {
            let ty = self.vars[var.index()].ty;
            let op = match (count, self.signatures[main.index()].params.get(at)) {
                (Some(_), Some(Type::Pointer(_)))
                    if at > 1
                        && self.checks.has_memory()
                        && &*self.funcs[main.index()].name == "main" =>
                {
                    let what = "environment of the program".into();
                    Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } }
                }
                // `argv`: an array of pointers to arbitrary strings.
                (Some(count), Some(Type::Pointer(_)))
                    if &*self.funcs[main.index()].name == "main" =>
                {
                    let number = self.exprs.cast(count, size_type);
                    let one = self.exprs.constant(size_type, 1);
                    let number = self.exprs.binary(BinOp::Add, number, one);
                    let width = self.exprs.constant(size_type, i128::from(size_type.bits / 8));
                    let size = self.exprs.binary(BinOp::Mul, number, width);
                    let kind = if at == 1 { AllocKind::Arguments } else { AllocKind::Stack };
                    Op::Alloc { var, size, kind, region: RegionId::SHARED }
                }
                _ => {
                    count.get_or_insert(self.exprs.var(var, ty));
                    Op::Havoc { var, origin: HavocOrigin::Uninitialised }
                }
            };
            ops.push((op, main_span));
            if at == 0 && has_count {
                let least = self.exprs.constant(ty, has_strings.into());
                let argc = self.exprs.var(var, ty);
                let cond = self.exprs.cmp(CmpOp::Le, least, argc);
                ops.push((Op::Assume { cond, truth: true }, main_span));
                // The size of the array must fit into `size_t`.
                let most = size_type.max() / i128::from(size_type.bits / 8) - 1;
                if most < ty.max() && self.is_used(main, 1) {
                    let most = self.exprs.constant(ty, most);
                    let cond = self.exprs.cmp(CmpOp::Le, argc, most);
                    ops.push((Op::Assume { cond, truth: true }, main_span));
                }
            }
            if has_count && let Some(end) = self.end_of_arguments(main, at) {
                end_of_vector = Some(ops.len());
                ops.push((end, main_span));
            }
        }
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
            if has_strings && end_of_vector == Some(position) {
                self.annotations.argument_strings = Some(self.graph.edges.len());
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

    /// Whether the strings of `argv` may be read, or accesses to them checked.
    fn has_argument_strings(&self, main: FuncId) -> bool {
        let loads_character = |edge: &cfa::Edge| matches!(edge.op, Op::Load { var, .. } if self.vars[var.index()].ty.bits == 8);
        (self.checks.has_memory() || self.graph.edges.iter().any(loads_character))
            && &*self.funcs[main.index()].name == "main"
            && matches!(
                self.signatures[main.index()].params[..],
                [Type::Int(IntTy { signed: true, .. }), Type::Pointer(_), ..]
            )
            && self.is_used(main, 1)
    }

    /// The vector `argv`, if the program uses `argc`.
    pub(super) fn argument_vector(&self, main: FuncId) -> Option<ArgumentVector> {
        let [count, pointer, ..] = self.funcs[main.index()].params[..] else { return None };
        let size = self.graph.edges.iter().find_map(|edge| match edge.op {
            Op::Alloc { kind: AllocKind::Arguments, size, .. } => Some(size),
            _ => None,
        })?;
        let is_wanted = !self.sites.wanted() && self.is_argument_count(main);
        is_wanted.then_some(ArgumentVector { count, pointer, size })
    }

    /// Whether the first parameter is `argc`, which is non-negative (C11 5.1.2.2.1), and is used. A
    /// program that ignores it must not branch on it.
    fn is_argument_count(&self, main: FuncId) -> bool {
        let (function, signature) = (&self.funcs[main.index()], &self.signatures[main.index()]);
        if &*function.name != "main"
            || !matches!(signature.params.first(), Some(Type::Int(IntTy { signed: true, .. })))
        {
            return false;
        }
        self.graph.edges.iter().any(|edge| self.reads(&edge.op, function.params[0]))
    }

    fn reads(&self, op: &Op, var: VarId) -> bool {
        op.operands().into_iter().any(|expr| self.exprs.vars(expr).contains(&var))
    }

    /// Whether a parameter is used beyond inspecting its own value.
    fn is_used(&self, func: FuncId, param: usize) -> bool {
        let Some(var) = self.funcs[func.index()].params.get(param) else { return false };
        let edges = self.graph.edges.iter().filter(|edge| !matches!(edge.op, Op::Assume { .. }));
        edges.into_iter().any(|edge| self.reads(&edge.op, *var))
    }

    /// Sets `argv[argc]` to null (C11 5.1.2.2.1) if both parameters are used.
    fn end_of_arguments(&mut self, main: FuncId, param: usize) -> Option<Op> {
        let is_vector =
            matches!(self.signatures[main.index()].params.get(1), Some(Type::Pointer(_)));
        if param != 1 || !is_vector || !self.is_used(main, 1) {
            return None;
        }
        let size_type = self.machine.size_type();
        let (argc, argv) = (self.funcs[main.index()].params[0], self.funcs[main.index()].params[1]);
        let argc = self.exprs.var(argc, self.vars[argc.index()].ty);
        let number = self.exprs.cast(argc, size_type);
        let start = self.exprs.var(argv, self.vars[argv.index()].ty);
        let addr = self.exprs.offset(start, number, i64::from(size_type.bits / 8));
        let value = self.exprs.constant(size_type, 0);
        Some(Op::Store { addr, value, region: RegionId::SHARED })
    }
}
