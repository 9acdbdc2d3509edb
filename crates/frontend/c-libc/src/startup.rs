// SPDX-License-Identifier: Apache-2.0
//! The arguments with which the start-up code calls the entry function (C17 5.1.2.2.1).

use c_sema::types::Type;
use cfa::{
    AllocKind, BinOp, CmpOp, Edge, Exprs, Function, HavocOrigin, IntTy, Op, RawGraph, RegionId,
    Scope, Var, VarId,
};

/// The entry function and its lowered program, from which the code that sets up parameters such as
/// `argc` and `argv` is generated.
pub struct EntryFunction<'p> {
    /// The function.
    pub function: &'p Function,
    /// The C types of its parameters.
    pub types: &'p [Type],
    /// The graph of the program.
    pub graph: &'p RawGraph,
    /// The variables of the program.
    pub vars: &'p [Var],
    /// The expressions of the program.
    pub exprs: &'p mut Exprs,
    /// The representation of `size_t`.
    pub word: IntTy,
    /// Whether accesses are checked.
    pub has_memory_checks: bool,
}

/// An operation that sets up the arguments before the entry function starts.
pub struct Step {
    /// The operation. For an `Assume`, the edge for the opposite outcome is still to be added.
    pub op: Op,
    /// Whether a pass must create the strings of `argv` after this step.
    pub precedes_strings: bool,
}

impl EntryFunction<'_> {
    /// The steps that give values to the parameters.
    pub fn arguments(&mut self) -> Vec<Step> {
        let has_strings = self.has_strings();
        let has_count = has_strings || self.uses_count();
        let (mut steps, mut count) = (Vec::new(), None);
        let step = |op| Step { op, precedes_strings: false };
        for (at, &var) in self.function.params.iter().enumerate() {
            let is_vector = self.is_main() && matches!(self.types.get(at), Some(Type::Pointer(_)));
            steps.push(step(match count {
                Some(_) if is_vector && at > 1 && self.has_memory_checks => {
                    let what = "environment of the program".into();
                    Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } }
                }
                Some(count) if is_vector => {
                    let kind = if at == 1 { AllocKind::Arguments } else { AllocKind::Stack };
                    self.vector(var, count, kind)
                }
                _ => {
                    count.get_or_insert(var);
                    Op::Havoc { var, origin: HavocOrigin::Uninitialised }
                }
            }));
            if has_count && at == 0 {
                steps.extend(self.bounds_of_count(var, has_strings).into_iter().map(step));
            }
            if has_count && at == 1 && is_vector && self.is_used(1) {
                steps.push(Step { op: self.end_of_vector(), precedes_strings: has_strings });
            }
        }
        steps
    }

    /// Whether the entry function is `main` and the program reads its signed `argc`. The assumption
    /// that `argc` is non-negative adds a branch, which a program that ignores `argc` must not get.
    pub fn uses_count(&self) -> bool {
        self.is_main()
            && matches!(self.types.first(), Some(Type::Int(IntTy { signed: true, .. })))
            && self.graph.edges.iter().any(|edge| self.reads(edge, self.function.params[0]))
    }

    fn is_main(&self) -> bool {
        &*self.function.name == "main"
    }

    /// The operation that allocates an array of `count + 1` pointers, as for `argv`, and stores its
    /// address in `var`.
    fn vector(&mut self, var: VarId, count: VarId, kind: AllocKind) -> Op {
        let count = self.exprs.var(count, self.vars[count.index()].ty);
        let number = self.exprs.cast(count, self.word);
        let one = self.exprs.constant(self.word, 1);
        let number = self.exprs.binary(BinOp::Add, number, one);
        let width = self.exprs.constant(self.word, i128::from(self.word.bits / 8));
        let size = self.exprs.binary(BinOp::Mul, number, width);
        Op::Alloc { var, size, kind, region: RegionId::SHARED }
    }

    fn bounds_of_count(&mut self, var: VarId, has_strings: bool) -> Vec<Op> {
        let ty = self.vars[var.index()].ty;
        let (least, argc) = (self.exprs.constant(ty, has_strings.into()), self.exprs.var(var, ty));
        let mut conditions = vec![self.exprs.cmp(CmpOp::Le, least, argc)];
        // The size of the array must fit into `size_t`.
        let most = self.word.max() / i128::from(self.word.bits / 8) - 1;
        if most < ty.max() && self.is_used(1) {
            let most = self.exprs.constant(ty, most);
            conditions.push(self.exprs.cmp(CmpOp::Le, argc, most));
        }
        conditions.into_iter().map(|cond| Op::Assume { cond, truth: true }).collect()
    }

    /// Sets `argv[argc]` to null.
    fn end_of_vector(&mut self) -> Op {
        let [argc, argv] = [0, 1].map(|at| {
            let var = self.function.params[at];
            self.exprs.var(var, self.vars[var.index()].ty)
        });
        let number = self.exprs.cast(argc, self.word);
        let addr = self.exprs.offset(argv, number, i64::from(self.word.bits / 8));
        Op::Store { addr, value: self.exprs.constant(self.word, 0), region: RegionId::SHARED }
    }

    /// Whether the strings of `argv` may be read, or accesses to them checked.
    fn has_strings(&self) -> bool {
        let loads_character = |edge: &Edge| match edge.op {
            Op::Load { var, .. } => self.vars[var.index()].ty.bits == 8,
            _ => false,
        };
        (self.has_memory_checks || self.graph.edges.iter().any(loads_character))
            && self.is_main()
            && matches!(self.types, [Type::Int(IntTy { signed: true, .. }), Type::Pointer(_), ..])
            && self.is_used(1)
    }

    fn reads(&self, edge: &Edge, var: VarId) -> bool {
        self.vars[var.index()].scope == Scope::Local(self.graph.func(edge.src))
            && edge.op.operands().into_iter().any(|expr| self.exprs.vars(expr).contains(&var))
    }

    /// Whether an operation other than a branch condition reads the parameter at index `param`.
    fn is_used(&self, param: usize) -> bool {
        let Some(&var) = self.function.params.get(param) else { return false };
        self.graph
            .edges
            .iter()
            .any(|edge| !matches!(edge.op, Op::Assume { .. }) && self.reads(edge, var))
    }
}
