// SPDX-License-Identifier: Apache-2.0
//! A cursor that inserts code into a module, for the passes.
//!
//! ```
//! use cfa::Builder;
//!
//! let text = "int main(void) { return 0; }".into();
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! let mut module = program.checked.module.clone();
//! let edges = module.graph.edges.len();
//! Builder::before(&mut module, 0, |code| _ = code.flag(true));
//! assert_eq!(module.graph.edges.len(), edges + 1);
//! # Ok::<(), cfa_c::LoadError>(())
//! ```

use std::collections::BTreeMap;

use crate::firmware::External;
use crate::objects::Query;
use crate::{
    BinOp, CmpOp, ExprId, HavocOrigin, IntTy, Module, NodeId, ObjectOp, Op, RegionId, Scope, Span,
    VarId,
};

/// A cursor that appends operations at a node of a module.
pub struct Builder<'m> {
    /// The module that gets the new operations.
    pub module: &'m mut Module,
    /// Where the next operation starts.
    pub current: NodeId,
    /// The source span that the new edges get.
    pub span: Span,
}

impl<'m> Builder<'m> {
    /// A cursor at a node. The new edges get the `span`.
    pub fn new(module: &'m mut Module, current: NodeId, span: Span) -> Self {
        Self { module, current, span }
    }

    /// Inserts code after an edge, which keeps its index.
    pub fn after(module: &mut Module, at: usize, build: impl FnOnce(&mut Builder<'_>)) {
        let start = module.graph.node(module.func_of(at), false);
        let edge = &mut module.graph.edges[at];
        let (end, span) = (std::mem::replace(&mut edge.dst, start), edge.span);
        let mut builder = Builder::new(module, start, span);
        build(&mut builder);
        builder.flow_to(end);
    }

    /// Inserts code before an edge that is no branch. The edge keeps its index.
    pub fn before(module: &mut Module, at: usize, build: impl FnOnce(&mut Builder<'_>)) {
        let crate::Edge { src, span, .. } = module.graph.edges[at];
        let mut builder = Builder::new(module, src, span);
        build(&mut builder);
        let end = builder.current;
        module.graph.edges[at].src = end;
    }

    /// Inserts code at a node, ahead of the `edges` that leave it.
    pub fn at_node(
        module: &mut Module,
        node: NodeId,
        edges: &[u32],
        span: Span,
        build: impl FnOnce(&mut Builder<'_>),
    ) {
        let mut builder = Builder::new(module, node, span);
        build(&mut builder);
        let end = builder.current;
        for &at in edges {
            module.graph.edges[at as usize].src = end;
        }
    }

    /// Inserts operations at nodes, ahead of all edges that leave them.
    pub fn at_nodes(module: &mut Module, insertions: BTreeMap<NodeId, Vec<Op>>) {
        if insertions.is_empty() {
            return;
        }
        let leaving = module.graph.leaving();
        for (node, ops) in insertions {
            let edges = leaving.of(node.index());
            let Some(&first) = edges.first() else { continue };
            let end = module.graph.chain(node, ops, module.graph.edges[first as usize].span);
            edges.iter().for_each(|&at| module.graph.edges[at as usize].src = end);
        }
    }

    /// Inserts operations between the initialisation of the program and its entry function.
    pub fn at_startup(module: &mut Module, ops: Vec<Op>) {
        let main = &module.funcs[module.main.index()];
        let (entry, span) = (main.body.expect("it is the entry function").entry, main.span);
        let (start, startup) = (module.graph.node(module.main, true), module.startup_edges());
        if module.start == entry {
            module.start = start;
        }
        for at in startup {
            let edge = &mut module.graph.edges[at];
            if edge.dst == entry {
                edge.dst = start;
            }
        }
        let end = module.graph.chain(start, ops, span);
        module.graph.edge(end, entry, Op::Skip, span);
    }

    /// Replaces the operation of an edge by code.
    pub fn replace(module: &mut Module, at: usize, build: impl FnOnce(&mut Builder<'_>)) {
        module.graph.edges[at].op = Op::Skip;
        Builder::after(module, at, build);
    }

    /// A new node in the current function.
    pub fn fresh(&mut self) -> NodeId {
        self.module.graph.node(self.module.graph.func(self.current), false)
    }

    /// Appends an operation.
    pub fn emit(&mut self, op: Op) {
        self.current = self.module.graph.chain(self.current, vec![op], self.span);
    }

    /// Adds a skip edge from the current node to `node`, and moves the cursor there.
    pub fn flow_to(&mut self, node: NodeId) {
        self.module.graph.edge(self.current, node, Op::Skip, self.span);
        self.current = node;
    }

    /// Emits a branch that jumps to `otherwise` if `cond` is false. The cursor moves to the side on
    /// which `cond` holds.
    pub fn branch(&mut self, cond: ExprId, otherwise: NodeId) {
        let (next, Module { graph, exprs, .. }) = (self.fresh(), &mut *self.module);
        graph.branch(exprs, self.current, cond, [next, otherwise], self.span);
        self.current = next;
    }

    /// Builds `then` on the branch where `cond` holds.
    pub fn when(&mut self, cond: ExprId, then: impl FnOnce(&mut Self)) {
        if self.module.exprs.as_truth(cond) != Some(false) {
            let after = self.fresh();
            self.branch(cond, after);
            then(self);
            self.flow_to(after);
        }
    }

    /// Emits `for (size_t i = 0; i < end; i += step)`. `body` is called once, with the expression
    /// `i`, to emit the loop body.
    pub fn counted_loop(&mut self, end: ExprId, step: u64, body: impl FnOnce(&mut Self, ExprId)) {
        let (var, zero) = (self.temporary(self.module.machine.size_type()), self.module.word(0));
        self.emit(Op::Assign { var, value: zero });
        let (head, after, at) = (self.fresh(), self.fresh(), self.module.read(var));
        self.flow_to(head);
        let more = self.module.exprs.cmp(CmpOp::Lt, at, end);
        self.branch(more, after);
        body(self, at);
        let value = self.plus(at, step.into());
        self.emit(Op::Assign { var, value });
        self.flow_to(head);
        self.current = after;
    }

    /// The sum of a `size_t` and a constant.
    pub fn plus(&mut self, value: ExprId, constant: i128) -> ExprId {
        let constant = self.module.word(constant);
        self.module.exprs.binary(BinOp::Add, value, constant)
    }

    /// A new local variable of the current function.
    pub fn temporary(&mut self, ty: IntTy) -> VarId {
        self.module.temporary("tmp", ty, Scope::Local(self.module.graph.func(self.current)))
    }

    /// Creates a local ghost variable of type `int`, and emits the assignment of `initial` to it as
    /// 0 or 1.
    pub fn flag(&mut self, initial: bool) -> VarId {
        let (var, value) = (self.temporary(IntTy::INT), self.module.exprs.truth_const(initial));
        self.module.vars[var.index()].ghost = true;
        self.emit(Op::Assign { var, value });
        var
    }

    /// Emits a havoc, and returns the resulting arbitrary value of type `ty`.
    pub fn havoc(&mut self, origin: HavocOrigin, ty: IntTy) -> ExprId {
        let var = self.temporary(ty);
        self.emit(Op::Havoc { var, origin });
        self.module.read(var)
    }

    /// Stores `cond` in a ghost variable and returns the variable's value, so that reports do not
    /// show a branch on the condition.
    pub fn hidden(&mut self, cond: ExprId) -> ExprId {
        if self.module.exprs.is_constant(cond) {
            return cond;
        }
        self.in_ghost(cond)
    }

    /// A false condition that is not folded, so that the code behind it stays in the graph and its
    /// checks are listed.
    pub fn never(&mut self) -> ExprId {
        let zero = self.module.exprs.constant(IntTy::INT, 0);
        self.in_ghost(zero)
    }

    /// Assigns `value` to a new ghost variable, and returns an expression that reads the variable.
    fn in_ghost(&mut self, value: ExprId) -> ExprId {
        let var = self.temporary(self.module.exprs.ty(value));
        self.module.vars[var.index()].ghost = true;
        self.emit(Op::Assign { var, value });
        self.module.read(var)
    }

    /// Emits a nondeterministic Boolean input and returns its value. `external` says which decision
    /// of the environment the input stands for.
    pub fn choice(&mut self, external: External) -> ExprId {
        let value = self.havoc(HavocOrigin::External(external), IntTy { bits: 8, signed: false });
        self.module.vars.last_mut().expect("just created").truth = true;
        value
    }

    /// Emits a query for a property of `pointer`, and returns the result, which a new ghost
    /// variable holds.
    pub fn query(&mut self, query: Query, pointer: ExprId) -> ExprId {
        let word = self.module.machine.size_type();
        let (var, pointer) = (self.temporary(word), self.module.exprs.cast(pointer, word));
        self.module.vars[var.index()].ghost = true;
        self.emit(ObjectOp::Query { var, pointer, query }.into());
        self.module.read(var)
    }

    /// The condition that `pointer` points into the declared `object`: a constant if the pointer is
    /// constant, and otherwise a new ghost variable.
    pub fn points_to(&mut self, pointer: ExprId, object: crate::ObjectId) -> ExprId {
        if let Some((own, _)) = self.module.exprs.as_address(pointer) {
            return self.module.exprs.truth_const(own == object);
        }
        let other = self.module.exprs.address(object, 0, self.module.machine.size_type());
        self.query(Query::SameObject { other }, pointer)
    }

    /// Emits an unsupported construct that is [asynchronous](crate::Construct::Asynchronous).
    pub fn refuse(&mut self, what: &str) {
        self.emit(Op::Unsupported { construct: crate::Construct::asynchronous(what) });
    }

    /// Where `cond` holds, emits a branch on an unmodelled value that either continues or ends the
    /// execution. Proofs thus cover the continuation, but no counterexample can use it. `what`
    /// describes the unmodelled value.
    pub fn doubt_if(&mut self, cond: ExprId, what: &str) {
        self.when(cond, |code| {
            let goes_on = code.havoc(HavocOrigin::Unmodelled { what: what.into() }, IntTy::INT);
            code.module.vars.last_mut().expect("just created").truth = true;
            let stop = code.fresh();
            code.branch(goes_on, stop);
        });
    }

    /// Emits an unsupported construct on the branch where `cond` holds.
    pub fn unsupported_if(&mut self, cond: ExprId, what: &str) {
        self.when(cond, |code| code.emit(Op::Unsupported { construct: what.into() }));
    }

    /// Emits a load of type `ty` from `addr` into a new temporary, and returns an expression that
    /// reads the temporary.
    pub fn load(&mut self, addr: ExprId, ty: IntTy, region: RegionId) -> ExprId {
        let var = self.temporary(ty);
        self.emit(Op::Load { var, addr, region });
        self.module.read(var)
    }
}
