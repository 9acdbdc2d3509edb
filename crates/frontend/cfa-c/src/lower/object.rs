// SPDX-License-Identifier: Apache-2.0
//! Storage allocation: in variables, as a declared object, or dynamically at the declaration.
//!
//! A local is a declared object if its lifetimes never overlap and each starts by overwriting it. The
//! remaining locals are allocated dynamically: those of recursive functions, variable-length arrays,
//! and large uninitialised objects whose declaration may execute repeatedly.

use c_sema::initialisers::flexible_room;
use std::rc::Rc;
use std::sync::Arc;

use cfa::ir::{AllocKind, HavocOrigin, IntTy, Object, Op, Scope as VarScope};
use cfa::{ExprId, ExprKind, FuncId, ObjectId, ObjectOp, PointerExpr, RegionId, Role, VarId};
use cfa_passes::Literal;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::{ExprRef, Range};
use crate::layout::{Leaf, leaves, size_align, split};
use crate::literals;
use crate::types::Type;

use super::lvalue::{Lvalue, Place};
use super::{Binding, Lower, Val};

/// The maximum number of assignments used to havoc an uninitialised object.
const MAX_HAVOCS: usize = 8;

/// The action that starts the lifetime of an uninitialised object.
#[derive(Clone, Debug)]
pub(super) enum LifetimeStart {
    Nothing,
    Vars(Vec<VarId>),
    /// Invalidates a `va_list`.
    List(VarId),
    /// A declared object, and the parts that an earlier lifetime may have written.
    Declared(ObjectId, Rc<[Leaf]>),
    Alloc {
        var: VarId,
        size: ExprId,
        align: u64,
    },
}

/// The parts of [`cfa::Module`] that concern objects.
#[derive(Default)]
pub(super) struct Memory {
    pub(super) objects: Vec<Object>,
    pub(super) pointers: FxHashSet<ExprId>,
    pub(super) alignments: FxHashMap<usize, u64>,
    /// See [`cfa::Module::members`].
    pub(super) members: cfa::Members,
    /// See [`cfa::Module::member_pointers`].
    pub(super) member_pointers: cfa::MemberPointers,
    /// See [`cfa::Module::library_variables`].
    pub(super) library_variables: FxHashSet<cfa::Span>,
    /// See [`cfa::Module::maps_code`].
    pub(super) maps_code: bool,
    pub(super) standard_streams: Vec<ObjectId>,
    pub(super) stream_allocator: Option<FuncId>,
    /// The objects of which each thread has its own copy. See [`cfa::Module::thread_locals`].
    pub(super) thread_locals: Vec<cfa::ObjectId>,
    /// Where the objects would end if they were placed densely.
    end: Option<u64>,
    functions: FxHashMap<FuncId, ExprId>,
    /// The addresses of string literals, by text, width of a character and translation unit.
    strings: FxHashMap<(Vec<i128>, u32, usize), ExprId>,
    /// The literals with their addresses, in the order of their first use.
    pub(super) texts: Vec<(ExprId, Vec<i128>, IntTy)>,
}

impl Memory {
    /// Records for the points-to analysis whether a value has pointer type.
    pub(super) fn note_type(&mut self, value: &Val) {
        if let Val::Int(expr, Type::Pointer(_)) = value {
            self.pointers.insert(*expr);
        }
    }
}

impl<'a> Lower<'a> {
    /// Declares an object and returns its address; `None` if the address space is full.
    pub(super) fn object(
        &mut self,
        name: Arc<str>,
        (size, align): (u64, u64),
        scope: VarScope,
        constant: bool,
    ) -> Option<ExprId> {
        self.memory.end = Some(self.machine.place(self.memory.end, size, align)? + size);
        let (id, region) = (ObjectId::new(self.memory.objects.len()), RegionId::SHARED);
        self.memory.objects.push(Object {
            name,
            addr: 0,
            align,
            size,
            scope,
            region,
            constant,
            is_exposed: false,
            table: None,
            role: Role::Ordinary,
            visible: None,
        });
        Some(self.exprs.address(id, 0, self.machine.size_type()))
    }

    /// If `value` is the address of a declared object, with any offset, marks the object as
    /// `is_exposed`: the program may keep a pointer to it.
    pub(super) fn expose(&mut self, value: &Val) {
        let &Val::Int(mut pointer, Type::Pointer(_)) = value else { return };
        while let ExprKind::Pointer(PointerExpr::Offset { base, .. }) = self.exprs.get(pointer).kind
        {
            pointer = base;
        }
        if let Some((object, _)) = self.exprs.as_address(pointer) {
            self.memory.objects[object.index()].is_exposed = true;
        }
    }

    /// Exposes the objects that other files can name, or that the linker can find by their section.
    pub(super) fn expose_symbols(&mut self) {
        let has_sections = self.asts.iter().any(|ast| !ast.in_sections.is_empty());
        for object in &mut self.memory.objects {
            object.is_exposed |= has_sections && object.scope == VarScope::Global;
        }
        let taken =
            self.internals.iter().filter(|(key, _)| self.preanalysis.is_symbol_taken(**key));
        for binding in self.externals.values().chain(taken.map(|(_, binding)| binding)) {
            if let Binding::Place(Place::Memory(address), _) = binding
                && let Some((object, _)) = self.exprs.as_address(*address)
            {
                self.memory.objects[object.index()].is_exposed = true;
            }
        }
    }

    pub(super) fn function_address(&mut self, func: FuncId) -> ExprId {
        if let Some(&addr) = self.memory.functions.get(&func) {
            return addr;
        }
        let name = self.funcs[func.index()].name.clone();
        if self.funcs[func.index()].linkage == cfa::ir::Linkage::External
            && let Some(address) = self.installed_address(&name)
        {
            return address;
        }
        let Some(addr) = self.object(name, (0, 1), VarScope::Global, true) else {
            return self.exprs.constant(self.machine.size_type(), 0);
        };
        self.memory.functions.insert(func, addr);
        if let Some((object, _)) = self.exprs.as_address(addr) {
            self.annotations.callbacks.functions.insert(object, func);
        }
        addr
    }

    /// The declared object that a constant pointer points to.
    pub(super) fn declared_object(&self, pointer: ExprId) -> Option<&Object> {
        self.exprs.as_address(pointer).map(|(object, _)| &self.memory.objects[object.index()])
    }

    /// The declared object that holds what a name denotes.
    pub(super) fn object_of(&mut self, binding: &Binding) -> Option<&mut Object> {
        let &Binding::Place(Place::Memory(address), _) = binding else { return None };
        let (object, _) = self.exprs.as_address(address)?;
        Some(&mut self.memory.objects[object.index()])
    }

    /// Gives a role to the variables or the declared object of a binding.
    pub(super) fn set_role(&mut self, binding: &Binding, role: Role) {
        if let Some(object) = self.object_of(binding) {
            object.role = role;
        }
        for var in binding.vars() {
            self.vars[var.index()].role = role;
        }
    }

    /// The object of a string literal. Equal literals of one unit are merged, as by gcc and clang.
    pub(super) fn string_object(&mut self, mut text: Vec<i128>, character: IntTy) -> Lvalue {
        text.push(0);
        let ty = Type::Array(Type::Int(character).into(), Some(text.len() as u64));
        let key = (text, character.bits, self.file);
        if let Some(&addr) = self.memory.strings.get(&key) {
            return Lvalue::new(Place::Memory(addr), ty);
        }
        let text = &key.0;
        let name = literals::quoted(&text[..text.len() - 1], character);
        let width = u64::from(character.bits / 8);
        let room = (text.len() as u64 * width, width);
        match self.object(name.into(), room, VarScope::Global, true) {
            Some(addr) => {
                self.set_role(
                    &Binding::Place(Place::Memory(addr), ty.clone()),
                    Role::StringLiteral,
                );
                self.memory.texts.push((addr, text.clone(), character));
                self.note_literal(addr, Some(literals::bytes_of(text, character, self.machine)));
                self.memory.strings.insert(key, addr);
                Lvalue::new(Place::Memory(addr), ty)
            }
            None => Lvalue::new(Place::Unmodelled("object exceeding the address space".into()), ty),
        }
    }

    /// Records the object at `address` as a string or compound literal, which may share its storage
    /// with other literals (C17 6.4.5p7, 6.5.2.5p7). `bytes` are its contents, if known.
    pub(super) fn note_literal(&mut self, address: ExprId, bytes: Option<Vec<u8>>) {
        if let Some((object, _)) = self.exprs.as_address(address) {
            self.annotations.literals.insert(object, Literal { bytes });
        }
    }

    /// Creates the storage of a static object: variables if its address is not `taken` and its type
    /// can be split, and otherwise memory. `more` is the size in bytes of its flexible array
    /// member; `None` means unknown, and makes the object unmodelled. `local` is the name for
    /// messages.
    pub(super) fn static_binding(
        &mut self,
        name: &str,
        local: &str,
        ty: Type,
        taken: bool,
        more: Option<u64>,
        requested_alignment: Option<u64>,
    ) -> Binding {
        let Some(more) = more else {
            return Binding::Place(
                Place::Unmodelled("initialiser of a flexible array member".into()),
                ty,
            );
        };
        if !taken {
            if let Some(var) = self.typed_var(name, &ty, VarScope::Global, false) {
                return Binding::Var(var, ty);
            }
            if let Some(parts) = split(&ty, self.records, self.machine) {
                return Binding::Place(
                    Place::Vars(self.slots(name, &parts, VarScope::Global), 0),
                    ty,
                );
            }
        }
        if ty == Type::Void {
            return Binding::Opaque(ty);
        }
        let Some((size, align)) = size_align(&ty, self.records, self.machine) else {
            return Binding::Opaque(ty);
        };
        let unique = self.names.fresh(name);
        let align = align.max(requested_alignment.unwrap_or(1));
        match self.object(unique, (size.saturating_add(more), align), VarScope::Global, false) {
            Some(addr) => Binding::Place(Place::Memory(addr), ty),
            None => Binding::Place(
                Place::Unmodelled(format!("object exceeding the address space ('{local}')").into()),
                ty,
            ),
        }
    }

    /// Creates the storage of a local that is declared at the source offset `at`, and returns it
    /// with the action that starts its lifetime. `filled` says that the local is initialised at
    /// once, and `taken` that its address is taken.
    pub(super) fn local_binding(
        &mut self,
        name: &str,
        ty: Type,
        filled: bool,
        taken: bool,
        at: u32,
        requested_alignment: Option<u64>,
    ) -> (Binding, LifetimeStart) {
        let first = self.vars.len();
        let (binding, lifetime) =
            self.allocate_local(name, ty, filled, taken, at, requested_alignment);
        self.note_local(&binding, first..self.vars.len(), at);
        (binding, lifetime)
    }

    fn allocate_local(
        &mut self,
        name: &str,
        ty: Type,
        filled: bool,
        taken: bool,
        at: u32,
        requested_alignment: Option<u64>,
    ) -> (Binding, LifetimeStart) {
        let full = format!("{}::{name}", self.cx.name);
        let scope = VarScope::Local(self.cx.func);
        if !taken {
            if let Some(var) = self.typed_var(&full, &ty, scope, false) {
                if ty == Type::VaList {
                    return (Binding::Var(var, ty), LifetimeStart::List(var));
                }
                return (Binding::Var(var, ty), LifetimeStart::Vars(vec![var]));
            }
            if let Some(parts) = split(&ty, self.records, self.machine) {
                let slots = self.slots(&full, &parts, scope);
                let vars = slots.iter().map(|slot| slot.var).collect();
                return (Binding::Place(Place::Vars(slots, 0), ty), LifetimeStart::Vars(vars));
            }
        }
        if ty == Type::Void {
            return (Binding::Opaque(ty), LifetimeStart::Nothing);
        }
        let Some(size) = self.size_of(&ty) else {
            return (Binding::Opaque(ty), LifetimeStart::Nothing);
        };
        let constant = self.exprs.as_const(size).and_then(|size| u64::try_from(size).ok());
        let recursive = self.preanalysis.is_recursive(&self.cx.name, self.file);
        let repeats = self.preanalysis.repeats(&self.cx.name, self.file, at);
        let parts = leaves(&ty, self.records, self.machine, MAX_HAVOCS);
        let element = ty.innermost_element();
        let extent =
            [&ty, element].into_iter().find_map(|ty| size_align(ty, self.records, self.machine));
        let align = extent.map(|(_, align)| align).max(requested_alignment).unwrap_or(1);
        if let Some(size) = constant
            && !recursive
            && !self.options.has_frames
            && (filled || !repeats || parts.is_some())
        {
            let unique = self.names.fresh(&full);
            let Some(addr) = self.object(unique, (size, align), scope, false) else {
                return (
                    Binding::Place(
                        Place::Unmodelled("object exceeding the address space".into()),
                        ty,
                    ),
                    LifetimeStart::Nothing,
                );
            };
            let stale = if repeats { parts.unwrap_or_default() } else { Vec::new() };
            let object = ObjectId::new(self.memory.objects.len() - 1);
            let lifetime = LifetimeStart::Declared(object, stale.into());
            return (Binding::Place(Place::Memory(addr), ty), lifetime);
        }
        let size_type = self.machine.size_type();
        let var = self.new_var(&format!("{}::&{name}", self.cx.name), size_type, scope, true);
        let addr = self.exprs.var(var, size_type);
        (Binding::Place(Place::Memory(addr), ty), LifetimeStart::Alloc { var, size, align })
    }

    /// Emits the start of a local's lifetime: its allocation, if needed, and indeterminate contents
    /// unless it is `filled` by an initialiser at once.
    pub(super) fn start_lifetime(&mut self, lifetime: &LifetimeStart, filled: bool, range: Range) {
        if let LifetimeStart::Declared(object, _) = *lifetime {
            self.emit(ObjectOp::StorageLive(object).into(), range);
        }
        match lifetime {
            &LifetimeStart::Alloc { var, size, align } => {
                let constant = self.exprs.as_const(size).is_some();
                let kind = if constant { AllocKind::Stack } else { AllocKind::VariableLength };
                self.memory.alignments.insert(self.graph.edges.len(), align);
                self.alloc(var, size, kind, range);
            }
            LifetimeStart::Nothing => {}
            LifetimeStart::List(var) => self.forget_list(*var, range),
            _ if filled => {}
            LifetimeStart::Vars(vars) => {
                for var in vars {
                    self.emit(Op::Havoc { var: *var, origin: HavocOrigin::Uninitialised }, range);
                }
            }
            LifetimeStart::Declared(object, parts) => {
                for part in parts.iter() {
                    let var = self.temporary(part.ty);
                    self.vars[var.index()].float = part.float;
                    self.emit(Op::Havoc { var, origin: HavocOrigin::Uninitialised }, range);
                    let value = self.exprs.var(var, part.ty);
                    let addr =
                        self.exprs.address(*object, part.offset.into(), self.machine.size_type());
                    self.emit(Op::Store { addr, value, region: RegionId::SHARED }, range);
                }
            }
        }
    }

    pub(super) fn alloc(&mut self, var: VarId, size: ExprId, kind: AllocKind, range: Range) {
        self.emit(Op::Alloc { var, size, kind, region: RegionId::SHARED }, range);
    }

    /// `(T){..}`, which lives as long as its block.
    pub(super) fn compound_literal(&mut self, ty: Type, init: ExprRef, range: Range) -> Lvalue {
        let filled = !self.leaves_union(&ty, init);
        let (binding, lifetime) = if self.at_file_scope() {
            let more = flexible_room(self.unit(), &ty, Some(init));
            (
                self.static_binding("(literal)", "literal", ty, true, more, None),
                LifetimeStart::Nothing,
            )
        } else {
            self.local_binding("(literal)", ty, filled, true, range.0, None)
        };
        self.start_lifetime(&lifetime, filled, range);
        match binding {
            Binding::Place(place, ty) => {
                self.initialise(&place, &ty, init, false, range);
                Lvalue::new(place, ty)
            }
            _ => Lvalue::new(Place::Unmodelled("compound literal".into()), Type::int(self.machine)),
        }
    }
}
