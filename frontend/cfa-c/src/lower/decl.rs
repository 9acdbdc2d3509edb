// SPDX-License-Identifier: Apache-2.0
//! Lowering of declarations, and of operands that are not evaluated.

use c_sema::declarations::Declarations;
use c_sema::initialisers::{completed_by, flexible_room};
use c_sema::qualification::Qualifications;
use cfa::builder::Adjacency;
use cfa::ids::{ExprId, NodeId};
use cfa::ir::{HavocOrigin, Op, Scope as VarScope};

use crate::ast::{Decl, Expr, ExprRef, Range, Storage, TypeName};
use crate::types::Type;

use super::lvalue::{Place, Slot};
use super::{Binding, Init, Lower, Rank};

impl<'a> Lower<'a> {
    /// A declaration at file scope.
    pub(super) fn file_declaration(&mut self, decl: &'a Decl<'a>) {
        let base = self.declared_type(decl);
        for (declarator, init, range) in &decl.items {
            let Some((name, name_range)) = declarator.name() else { continue };
            let ty = self.declarator_type(base.clone(), declarator);
            self.qualify(&decl.spec, declarator, *init);
            c_sema::constants::define(self, declarator, &ty, *init);
            match (decl.storage, ty) {
                (Storage::Typedef, ty) => self.bind(name, Binding::Typedef(ty), Some(name_range.1)),
                (storage, Type::Function(ty)) => {
                    self.declare_function(name, &ty, storage, name_range);
                }
                (storage, ty) => self.global(name, ty, storage, *init, *range),
            }
        }
    }

    /// Records the initialisation of an object with static storage duration.
    pub(super) fn static_init(
        &mut self,
        name: &str,
        binding: &Binding,
        is_extern: bool,
        init: Option<ExprRef>,
        range: Range,
    ) {
        let (place, ty) = match binding {
            Binding::Var(var, ty) => {
                (Place::Vars([Slot { offset: 0, var: *var }].into(), 0), ty.clone())
            }
            Binding::Place(place, ty) => (place.clone(), ty.clone()),
            _ => return,
        };
        let Some(key) = self.init_key(&place) else { return };
        let rank = match init {
            None if is_extern => Rank::Declared,
            None => Rank::Tentative,
            Some(_) => Rank::Explicit,
        };
        let known = self.init_of.get(&key).copied();
        if known.is_some_and(|at| self.inits[at].rank >= rank) {
            return;
        }
        let is_generated = self.options.contract_state.iter().any(|own| own == name);
        if is_generated {
            self.set_role(binding, cfa::Role::ContractState);
        }
        let is_nondet = self.options.nondet_static
            && !is_generated
            && !self.options.initialised_statics.iter().any(|it| it == name);
        let is_arbitrary = (is_nondet || self.ast().uninitialised.contains(&name))
            && self.file < self.library
            && !self.name_qualification(name).top().constant;
        let ops = self.captured(|lower| match init {
            // An undefined external object has an arbitrary value, as all memory has initially.
            _ if is_arbitrary || rank == Rank::Declared => {
                if let Place::Vars(slots, _) = &place {
                    for slot in slots.iter() {
                        lower.emit(
                            Op::Havoc { var: slot.var, origin: HavocOrigin::Uninitialised },
                            range,
                        );
                    }
                }
                lower.normalise_booleans(&place, &ty, range);
            }
            None => lower.static_zero(&place, &ty, range),
            Some(init) => lower.initialise(&place, &ty, init, true, range),
        });
        let init = Init { ops, rank, span: self.span(range) };
        match known {
            Some(at) => self.inits[at] = init,
            None => {
                self.init_of.insert(key, self.inits.len());
                self.inits.push(init);
            }
        }
    }

    /// The key of an object with static storage in `init_of`.
    pub(super) fn init_key(&mut self, place: &Place) -> Option<ExprId> {
        match place {
            Place::Vars(slots, _) => {
                slots.first().map(|slot| self.exprs.var(slot.var, self.vars[slot.var.index()].ty))
            }
            Place::Memory(addr) => Some(*addr),
            Place::Unmodelled(_) => None,
        }
    }

    pub(super) fn static_zero(&mut self, place: &Place, ty: &Type, range: Range) {
        match place {
            Place::Vars(slots, _) => {
                for slot in slots.iter() {
                    let value = self.exprs.constant(self.vars[slot.var.index()].ty, 0);
                    self.emit(Op::Assign { var: slot.var, value }, range);
                }
            }
            Place::Memory(addr) => match ty.storage(self.machine) {
                Some(storage) => {
                    let value = self.exprs.constant(storage, 0);
                    self.store_at(&Place::Memory(*addr), value, range);
                }
                None => self.zero(*addr, ty, range),
            },
            Place::Unmodelled(_) => {}
        }
    }

    /// Captures the operations of a static initialiser.
    pub(super) fn captured(&mut self, run: impl FnOnce(&mut Self)) -> Vec<Op> {
        let before = self.cur;
        let start = self.fresh();
        let mark = self.graph.edges.len();
        self.cur = start;
        let outer = std::mem::replace(&mut self.before_start, true);
        run(self);
        self.before_start = outer;
        self.cur = before;
        let mut ops = Vec::new();
        let edges: Vec<_> = self.graph.edges.drain(mark..).collect();
        // Unevaluated operands, such as that of `sizeof`, leave edges that are not connected.
        let first = edges.iter().map(|edge| edge.src.min(edge.dst)).fold(start, NodeId::min);
        let index = |node: NodeId| node.index() - first.index();
        let count = self.graph.len() - first.index();
        let successors = Adjacency::with_items(
            count,
            edges.iter().map(|edge| (index(edge.src), index(edge.dst))),
        );
        let (mut is_reached, mut worklist) = (vec![false; count], vec![index(start)]);
        while let Some(node) = worklist.pop() {
            if !std::mem::replace(&mut is_reached[node], true) {
                worklist.extend(successors.of(node).iter().map(|&next| next as usize));
            }
        }
        for edge in edges.into_iter().filter(|edge| is_reached[index(edge.src)]) {
            match edge.op {
                Op::Skip => {}
                Op::Assign { value, .. } | Op::Store { value, .. } if !self.is_static(value) => {
                    ops.push(Op::Unsupported {
                        construct: "initialiser that is not constant".into(),
                    });
                }
                Op::Assume { .. } | Op::Call { .. } | Op::Alloc { .. } => {
                    ops.push(Op::Unsupported {
                        construct: "initialiser that is not constant".into(),
                    });
                }
                op => ops.push(op),
            }
        }
        ops
    }

    /// Whether the value of an expression depends on objects with static storage only.
    fn is_static(&self, value: ExprId) -> bool {
        self.exprs.vars(value).iter().all(|var| self.vars[var.index()].scope == VarScope::Global)
    }

    /// The value of the initialiser of a scalar, which may be in braces.
    pub(super) fn initial_value(&mut self, init: ExprRef, ty: &Type) -> ExprId {
        let range = self.expr_range(init);
        let value = match self.ast().expr(init) {
            Expr::Init(items) => match items.first() {
                Some(item) => return self.initial_value(item.value, ty),
                None => self.constant(0, Type::int(self.machine)),
            },
            _ => self.value(init),
        };
        self.convert_implicitly(value, ty, range)
    }

    /// A declaration in a block.
    pub(super) fn local_declaration(&mut self, decl: &'a Decl<'a>) {
        let base = self.declared_type(decl);
        for (declarator, init, range) in &decl.items {
            let Some((name, name_range)) = declarator.name() else { continue };
            let ty = self.declarator_type(base.clone(), declarator);
            self.qualify(&decl.spec, declarator, *init);
            c_sema::constants::define(self, declarator, &ty, *init);
            match (decl.storage, ty) {
                (Storage::Typedef, ty) => self.bind(name, Binding::Typedef(ty), Some(name_range.1)),
                (storage, Type::Function(ty)) => {
                    self.declare_function(name, &ty, storage, name_range);
                }
                (Storage::Extern, ty) => self.global(name, ty, Storage::Extern, None, *range),
                (_, ty) if !self.require_complete(&ty, declarator) => {}
                (Storage::Static, ty) => {
                    let ty = completed_by(self, ty, *init);
                    let full = format!("{}::{name}", self.cx.name);
                    let taken = self.preemptible
                        || self.preanalysis.is_taken(name, (self.file, self.cx.start));
                    let more = flexible_room(self, &ty, *init);
                    let binding = self.static_binding(&full, name, ty, taken, more);
                    self.set_role(&binding, cfa::Role::StaticLocal);
                    self.bind(name, binding.clone(), Some(name_range.1));
                    self.static_init(name, &binding, false, *init, *range);
                    self.protect_constant(name, &binding);
                }
                (Storage::None, ty) => {
                    self.local(name, ty, *init, *range);
                    self.register_cleanup(name_range.0);
                }
            }
        }
    }

    fn local(&mut self, name: &'a str, ty: Type, init: Option<ExprRef>, range: Range) {
        let ty = completed_by(self, ty, init);
        let taken = self.preanalysis.is_taken(name, (self.file, self.cx.start));
        let is_complete = init.is_some_and(|init| !self.leaves_union(&ty, init));
        let (binding, lifetime) = self.local_binding(name, ty, is_complete, taken, range.0);
        self.bind(name, binding.clone(), Some(range.1));
        // `int x = x;`: the new variable has no value yet.
        let filled = is_complete && init.is_some_and(|init| !self.mentions(init, name));
        self.start_lifetime(&lifetime, filled, range);
        self.cx.alive = self.cx.declared(lifetime);
        match (binding, init) {
            (_, None) => {}
            (Binding::Var(var, ty), Some(init)) => {
                let value = self.initial_value(init, &ty);
                self.store(var, value, range);
            }
            (Binding::Place(place, ty), Some(init)) => {
                self.initialise(&place, &ty, init, false, range)
            }
            (_, Some(init)) => {
                self.value(init);
            }
        }
    }

    /// Whether `name` occurs textually in an expression, even as a member or within a string.
    pub(super) fn mentions(&self, at: ExprRef, name: &str) -> bool {
        let (start, end) = self.expr_range(at);
        let text = &self.sources[self.file].text[start as usize..end as usize];
        text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != '$')
            .any(|word| word == name)
    }

    /// The value of a constant expression.
    pub(super) fn constant_value(&mut self, at: ExprRef) -> Option<i128> {
        c_sema::environment::Evaluator::constant_value(self, at)
    }

    /// Lowers an unevaluated operand at an unreachable node.
    pub(super) fn unevaluated<T>(&mut self, lower: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.cur;
        self.cur = self.fresh();
        let outer = self.unevaluated_at;
        self.unevaluated_at.get_or_insert(before);
        let result = lower(self);
        self.unevaluated_at = outer;
        self.cur = before;
        result
    }

    /// Whether `evaluate` would have side effects, determined by a dry run.
    pub(super) fn has_effects(&mut self, evaluate: impl FnOnce(&mut Self)) -> bool {
        let mark = self.graph.edges.len();
        self.unevaluated(evaluate);
        self.graph.edges[mark..].iter().any(|edge| match &edge.op {
            Op::Skip | Op::Assume { .. } | Op::Load { .. } => false,
            Op::Assign { var, .. } => !self.vars[var.index()].temporary,
            _ => true,
        })
    }

    /// The operand type of `sizeof`. Variable lengths are evaluated (C11 6.5.3.4), and may have
    /// side effects even if their value is known.
    pub(super) fn sized_type(&mut self, name: &'a TypeName<'a>) -> Type {
        let lower = |lower: &mut Self| {
            let base = lower.spec_type(&name.spec);
            lower.declarator_type(base, &name.declarator)
        };
        let mut ty = Type::Void;
        let effects = self.has_effects(|lowered| ty = lower(lowered));
        if !matches!(ty, Type::Pointer(_)) && (effects || ty.is_variably_modified()) {
            lower(self)
        } else {
            ty
        }
    }
}
