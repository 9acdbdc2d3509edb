// SPDX-License-Identifier: Apache-2.0
//! Lowering of declarations in blocks, of the lengths of arrays, and of static initialisers.

use c_sema::initialisers::flexible_room;
use c_sema::layout::leads_to_function;
use c_sema::{Declaration, DeclarationId, DeclarationKind, RuntimeOperand, TypeSite};
use cfa::ExprId;
use cfa::ir::{BinOp, HavocOrigin, Op};

use crate::ast::{Decl, Expr, ExprRef, Range, Storage};
use crate::layout::size_align;
use crate::types::Type;

use super::lvalue::{Lvalue, Place, Slot};
use super::{Binding, Init, Lower, Rank, Val};

impl<'a> Lower<'a> {
    /// Allocates and initialises the objects of a declaration, and declares its functions.
    pub(super) fn declaration(&mut self, decl: &'a Decl<'a>) {
        let unit = self.unit();
        for (declarator, _, range) in &decl.items {
            let (Some(id), Some((_, name_range))) =
                (unit.declared_by(declarator), declarator.name())
            else {
                continue;
            };
            let declaration = unit.declaration(id);
            self.evaluate_type(TypeSite::Declarator(id));
            match (declaration.kind, &declaration.ty) {
                (DeclarationKind::Typedef, _) => {}
                (_, Type::Function(ty)) => {
                    self.declare_function(id, ty, name_range);
                }
                _ if declaration.has_linkage() => self.global(id, *range),
                _ if decl.storage == Storage::Static => self.static_local(id, name_range, *range),
                _ => {
                    self.local(id, *range);
                    self.register_cleanup(declaration);
                }
            }
        }
    }

    /// Evaluates the lengths of the variable-length arrays in a construct, and saves them.
    pub(super) fn evaluate_type(&mut self, site: TypeSite) {
        if self.at_file_scope() {
            return;
        }
        for operand in self.unit().runtime_operands(site) {
            match *operand {
                RuntimeOperand::Typeof(operand) => self.discard(operand),
                RuntimeOperand::Length { length, ref element } => self.save_length(length, element),
            }
        }
    }

    fn save_length(&mut self, length: ExprRef, element: &Type) {
        let range = self.expr_range(length);
        let value = match self.value(length).standard(self.machine) {
            Val::Int(value, Type::Int(_) | Type::Bool) => value,
            _ => return self.unsupported("array length of this type", range),
        };
        c_expand::arith::check_array_length(&mut self.emitter(range), value, element);
        let value = self.exprs.cast(value, self.machine.size_type());
        let saved = self.saved(value, range);
        self.cx.lengths.insert(length, saved);
    }

    /// The size of a type in bytes as an expression; `None` if it has no known size.
    pub(super) fn size_of(&mut self, ty: &Type) -> Option<ExprId> {
        let size_ty = self.machine.size_type();
        if let Some((size, _)) = size_align(ty, self.records, self.machine) {
            return Some(self.exprs.constant(size_ty, i128::from(size)));
        }
        match ty {
            Type::Vla(element, length) => {
                let size = self.size_of(element)?;
                Some(self.exprs.binary(BinOp::Mul, *self.cx.lengths.get(length)?, size))
            }
            Type::Array(element, Some(length)) => {
                let size = self.size_of(element)?;
                let length = self.exprs.constant(size_ty, i128::from(*length));
                Some(self.exprs.binary(BinOp::Mul, length, size))
            }
            _ => None,
        }
    }

    /// Evaluates the type name in an expression, and returns its type.
    pub(super) fn written_type(&mut self, at: ExprRef) -> Type {
        self.evaluate_type(TypeSite::TypeName(at));
        self.unit().written_type(at).expect("the model covers all expressions").ty.clone()
    }

    /// Records the initialisation of an object with static storage duration.
    pub(super) fn static_init(
        &mut self,
        declaration: &Declaration<'a>,
        binding: &Binding,
        is_extern: bool,
        range: Range,
    ) {
        let (name, is_constant) = (declaration.name, declaration.spelling.qualifiers().constant);
        let init = if is_extern { None } else { declaration.initialiser };
        self.note_thread_local(declaration.at, binding);
        self.note_placement(declaration, binding);
        if !is_extern {
            self.protect_constant(declaration, binding);
        }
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
            && !is_constant;
        let ops = self.captured(|lower| match init {
            _ if lower.object_of(binding).is_some_and(|object| object.table.is_some()) => {}
            _ if rank == Rank::Declared && lower.installed_header_at(range).is_some() => {
                if !leads_to_function(&ty, lower.records) {
                    lower.memory.library_variables.insert(lower.span(range));
                }
                lower.set_by_library(name, &place, &ty, range);
                lower.normalise_booleans(&place, &ty, range);
            }
            // A volatile object that no file defines is a source of inputs, such as a register.
            _ if rank == Rank::Declared
                && !declaration.spelling.qualifiers().volatile
                && lower.declares_missing_code(range) =>
            {
                let what = format!("value of '{name}', which no file defines");
                lower.set_unmodelled(name, what.into(), &place, &ty, range);
                lower.normalise_booleans(&place, &ty, range);
            }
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
        // The library uses the program's definition of one of its variables.
        if rank > Rank::Declared && c_libc::names::GLOBALS.iter().any(|&(known, _)| known == name) {
            self.memory.library_variables.insert(init.span);
        }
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

    /// Runs `run` as the lowering of a static initialiser, and returns the operations that it emits
    /// instead of leaving them in the graph.
    pub(super) fn captured(&mut self, run: impl FnOnce(&mut Self)) -> Vec<Op> {
        let before = self.cur;
        let start = self.fresh();
        let mark = self.graph.edges.len();
        self.cur = start;
        let outer = std::mem::replace(&mut self.before_start, true);
        run(self);
        self.before_start = outer;
        self.cur = before;
        // Unevaluated operands, such as that of `sizeof`, leave edges that are not connected.
        let ops = self.graph.take_reachable(mark, start).into_iter().map(|edge| edge.op);
        c_expand::static_initialiser(ops, &self.exprs, &self.vars, &self.memory.objects)
    }

    /// The value of the initialiser of a scalar, which may be in braces.
    pub(super) fn initial_value(&mut self, init: ExprRef, ty: &Type) -> ExprId {
        let range = self.expr_range(init);
        self.mark_end_pointer(init);
        let value = match self.ast().expr(init) {
            Expr::Init(items) => match items.first() {
                Some(item) => return self.initial_value(item.value, ty),
                None => self.constant(0, Type::int(self.machine)),
            },
            _ => self.value(init),
        };
        self.convert_implicitly(value, ty, range)
    }

    fn static_local(&mut self, id: DeclarationId, name_range: Range, range: Range) {
        let (unit, declaration) = (self.unit(), self.unit().declaration(id));
        let (name, ty) = (declaration.name, declaration.ty.clone());
        let full = format!("{}::{name}", self.cx.name);
        let taken = self.may_be_preempted(name, &ty)
            || self.preanalysis.is_taken(name, (self.file, self.cx.start))
            || self.ast().in_sections.contains(&name);
        let more = flexible_room(unit, &ty, declaration.initialiser);
        let binding =
            self.static_binding(&full, name, ty, taken, more, unit.requested_alignment(id));
        self.set_role(&binding, cfa::Role::StaticLocal);
        self.bind(id, binding.clone(), name_range.1);
        self.static_init(declaration, &binding, false, range);
    }

    /// The compound literal `at` in a function, which has the specifier `static` (C23 6.5.3.6).
    pub(super) fn static_literal(&mut self, at: ExprRef, init: ExprRef, range: Range) -> Lvalue {
        self.evaluate_type(TypeSite::TypeName(at));
        let ty = self.unit().type_of(at);
        let more = flexible_room(self.unit(), &ty, Some(init));
        let binding = self.static_binding("(literal)", "literal", ty.clone(), true, more, None);
        let Binding::Place(place @ Place::Memory(address), _) = &binding else {
            return Lvalue::new(Place::Unmodelled("compound literal".into()), ty);
        };
        self.set_role(&binding, cfa::Role::StaticLocal);
        let is_constant = self.unit().spelling_of(at).qualifiers().constant;
        if is_constant {
            self.note_literal(*address, None);
            if self.checks.has(cfa::Fault::WriteToConstant)
                && let Some(object) = self.object_of(&binding)
            {
                object.constant = true;
            }
        }
        let ops = self.captured(|lower| {
            if lower.options.nondet_static && !is_constant {
                lower.normalise_booleans(place, &ty, range);
            } else {
                lower.initialise(place, &ty, init, true, range);
            }
        });
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        Lvalue::new(place.clone(), ty)
    }

    fn local(&mut self, id: DeclarationId, range: Range) {
        let Declaration { name, ref ty, initialiser: init, .. } = *self.unit().declaration(id);
        let taken = self.preanalysis.is_taken(name, (self.file, self.cx.start));
        let is_complete = init.is_some_and(|init| !self.leaves_union(ty, init));
        let align = self.unit().requested_alignment(id);
        let (binding, lifetime) =
            self.local_binding(name, ty.clone(), is_complete, taken, range.0, align);
        self.bind(id, binding.clone(), range.1);
        self.note_declared_object(&binding, range);
        // `int x = x;`: the new variable has no value yet.
        let filled = is_complete && init.is_some_and(|init| !self.unit().mentions(init, name));
        self.start_lifetime(&lifetime, filled, range);
        self.cx.alive = self.cx.declarations.add(self.cx.alive, lifetime.into());
        match (binding, init) {
            (_, None) => {}
            (Binding::Var(var, ty), Some(init)) => {
                self.note_copy_to_variable(init, var, &ty);
                let value = self.initial_value(init, &ty);
                self.store_with_bounds((id, var), init, value, range);
            }
            (Binding::Place(place, ty), Some(init)) => {
                self.initialise(&place, &ty, init, false, range)
            }
            (_, Some(init)) => {
                self.value(init);
            }
        }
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
}
