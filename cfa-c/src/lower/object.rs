// SPDX-License-Identifier: Apache-2.0
//! Storage allocation: in variables, at fixed addresses, or dynamically at the declaration.
//!
//! All lifetimes of a local may share a fixed address if they never overlap and each starts by
//! overwriting the object, because using a dangling pointer is undefined. The remaining locals are
//! allocated dynamically: those of recursive functions, variable-length arrays, and large
//! uninitialised objects whose declaration may execute repeatedly.

use std::rc::Rc;
use std::sync::Arc;

use cfa::ids::{ExprId, FuncId, RegionId, VarId};
use cfa::ir::{AllocKind, HavocOrigin, IntTy, Object, Op, Scope as VarScope};

use crate::ast::{ExprRef, Range};
use crate::layout::{Leaf, leaves, size_align, split};
use crate::types::Type;

use super::lvalue::{Lvalue, Place};
use super::{Binding, Lower, Val};

/// The maximum number of assignments used to havoc an uninitialised object.
const MAX_HAVOCS: usize = 8;

/// The action that starts the lifetime of an uninitialised object.
#[derive(Clone, Debug)]
pub(super) enum LifetimeStart {
    /// No action: there is a single lifetime, and memory is initially arbitrary.
    Nothing,
    Vars(Vec<VarId>),
    /// Invalidates a `va_list`.
    List(VarId),
    Parts(ExprId, Rc<[Leaf]>),
    Alloc(VarId, ExprId),
}

#[derive(Default)]
pub(super) struct Memory {
    pub(super) objects: Vec<Object>,
    /// The alignment that each object's type guarantees.
    pub(super) aligns: Vec<u64>,
    pub(super) typing: crate::memory::Typing,
    functions: rustc_hash::FxHashMap<FuncId, u64>,
    strings: rustc_hash::FxHashMap<(Vec<i128>, u32), u64>,
    /// The literals in the order of their first use.
    pub(super) texts: Vec<(u64, Vec<i128>, IntTy)>,
}

impl Memory {
    /// Records for the points-to analysis whether a value has pointer type.
    pub(super) fn note_type(&mut self, value: &Val) {
        if let Val::Int(expr, Type::Pointer(_)) = value {
            self.typing.pointers.insert(*expr);
        }
    }
}

impl<'a> Lower<'a> {
    /// Allocates a fixed address, aligned to at least 16 bytes; `None` if the address space is
    /// full.
    pub(super) fn object(
        &mut self,
        name: Arc<str>,
        (size, align): (u64, u64),
        scope: VarScope,
        constant: bool,
    ) -> Option<ExprId> {
        let previous_end = self.memory.objects.last().map(|object| object.addr + object.size);
        let addr = self.machine.place(previous_end, size, align)?;
        self.memory.aligns.push(align);
        self.memory.objects.push(Object {
            name,
            addr,
            size,
            scope,
            region: RegionId::new(0),
            constant,
        });
        Some(self.exprs.constant(self.machine.size_type(), i128::from(addr)))
    }

    pub(super) fn function_address(&mut self, func: FuncId) -> ExprId {
        let ty = self.machine.size_type();
        if let Some(addr) = self.memory.functions.get(&func) {
            return self.exprs.constant(ty, i128::from(*addr));
        }
        let name = self.funcs[func.index()].name.clone();
        let Some(addr) = self.object(name, (0, 1), VarScope::Global, true) else {
            return self.exprs.constant(ty, 0);
        };
        let value = self
            .exprs
            .as_const(addr)
            .and_then(|addr| u64::try_from(addr).ok())
            .expect("an address");
        self.memory.functions.insert(func, value);
        addr
    }

    /// Records the conversion of a pointer to an integer.
    ///
    /// A fixed address moves to a temporary, so that constant folding cannot turn it into a plain
    /// number. Static initialisers allow no such computation.
    pub(super) fn expose(&mut self, mut addr: ExprId, range: Range) -> ExprId {
        let fixed = self.exprs.as_const(addr).is_some_and(|addr| self.object_at(addr).is_some());
        if fixed && !self.before_start {
            addr = self.saved_as(addr, &Type::Pointer(Type::Void.into()), range);
        }
        self.memory.typing.exposed.insert(addr);
        addr
    }

    /// The object with a fixed address that contains an address or ends there.
    pub(super) fn object_at(&self, addr: i128) -> Option<(i128, i128)> {
        let objects = &self.memory.objects;
        let after = objects.partition_point(|object| i128::from(object.addr) <= addr);
        let object = &objects[after.checked_sub(1)?];
        let end = i128::from(object.addr) + i128::from(object.size);
        (addr <= end).then_some((i128::from(object.addr), end))
    }

    /// The object of a string literal; equal literals are merged.
    pub(super) fn string_object(&mut self, mut text: Vec<i128>, character: IntTy) -> Lvalue {
        text.push(0);
        let ty = Type::Array(Type::Int(character).into(), Some(text.len() as u64));
        let size_type = self.machine.size_type();
        let key = (text, character.bits);
        if let Some(addr) = self.memory.strings.get(&key) {
            return Lvalue::new(
                Place::Memory(self.exprs.constant(size_type, i128::from(*addr))),
                ty,
            );
        }
        let text = &key.0;
        let bytes: Vec<u8> = text[..text.len() - 1].iter().map(|unit| (unit & 255) as u8).collect();
        let shown = if character.bits == 8 {
            String::from_utf8_lossy(&bytes).into_owned()
        } else {
            let of_unit = |unit: &i128| {
                u32::try_from(*unit).ok().and_then(char::from_u32).unwrap_or('\u{fffd}')
            };
            text[..text.len() - 1].iter().map(of_unit).collect()
        };
        let name = format!("\"{}\"", shown.escape_debug());
        let width = u64::from(character.bits / 8);
        let room = (text.len() as u64 * width, width);
        match self.object(name.into(), room, VarScope::Global, true) {
            Some(addr) => {
                let value = self
                    .exprs
                    .as_const(addr)
                    .and_then(|addr| u64::try_from(addr).ok())
                    .expect("an address");
                self.memory.texts.push((value, text.clone(), character));
                self.memory.strings.insert(key, value);
                Lvalue::new(Place::Memory(addr), ty)
            }
            None => Lvalue::new(Place::Unmodelled("object exceeding the address space".into()), ty),
        }
    }

    /// Allocates a static object. `more` is the size in bytes of its flexible array member, if
    /// known.
    pub(super) fn static_binding(
        &mut self,
        name: &str,
        local: &str,
        ty: Type,
        taken: bool,
        more: Option<u64>,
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
            if let Some(parts) = split(&ty, &self.records, self.machine) {
                return Binding::Place(
                    Place::Vars(self.slots(name, &parts, VarScope::Global), 0),
                    ty,
                );
            }
        }
        if ty == Type::Void {
            return Binding::Opaque(ty);
        }
        let Some((size, align)) = size_align(&ty, &self.records, self.machine) else {
            return Binding::Opaque(ty);
        };
        let unique = self.unique_name(name);
        let align = self.object_alignment(local, align);
        match self.object(unique, (size.saturating_add(more), align), VarScope::Global, false) {
            Some(addr) => Binding::Place(Place::Memory(addr), ty),
            None => Binding::Place(
                Place::Unmodelled(format!("object exceeding the address space ('{local}')").into()),
                ty,
            ),
        }
    }

    /// Allocates a local object; `filled` indicates that it is initialised immediately.
    pub(super) fn local_binding(
        &mut self,
        name: &str,
        ty: Type,
        filled: bool,
        taken: bool,
        at: u32,
    ) -> (Binding, LifetimeStart) {
        let first = self.vars.len();
        let (binding, lifetime) = self.allocate_local(name, ty, filled, taken, at);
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
            if let Some(parts) = split(&ty, &self.records, self.machine) {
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
        let parts = leaves(&ty, &self.records, self.machine, MAX_HAVOCS);
        if let Some(size) = constant
            && !recursive
            && !self.feedback.escaping.contains(&(self.cx.func, at))
            && (filled || !repeats || parts.is_some())
        {
            let unique = self.unique_name(&full);
            let align = size_align(&ty, &self.records, self.machine).map_or(1, |(_, align)| align);
            let align = self.object_alignment(name, align);
            let Some(addr) = self.object(unique, (size, align), scope, false) else {
                return (
                    Binding::Place(
                        Place::Unmodelled("object exceeding the address space".into()),
                        ty,
                    ),
                    LifetimeStart::Nothing,
                );
            };
            let lifetime = match parts {
                Some(parts) if repeats => LifetimeStart::Parts(addr, parts.into()),
                _ => LifetimeStart::Nothing,
            };
            return (Binding::Place(Place::Memory(addr), ty), lifetime);
        }
        let size_type = self.machine.size_type();
        let var = self.new_var(&format!("{}::&{name}", self.cx.name), size_type, scope, true);
        let addr = self.exprs.var(var, size_type);
        (Binding::Place(Place::Memory(addr), ty), LifetimeStart::Alloc(var, size))
    }

    /// Starts the lifetime of an object.
    pub(super) fn start_lifetime(&mut self, lifetime: &LifetimeStart, filled: bool, range: Range) {
        match lifetime {
            LifetimeStart::Alloc(var, size) => {
                let constant = self.exprs.as_const(*size).is_some();
                let kind = if constant { AllocKind::Stack } else { AllocKind::VariableLength };
                self.alloc(*var, *size, kind, range);
            }
            LifetimeStart::Nothing => {}
            LifetimeStart::List(var) => self.forget_list(*var, range),
            _ if filled => {}
            LifetimeStart::Vars(vars) => {
                for var in vars {
                    self.emit(Op::Havoc { var: *var, origin: HavocOrigin::Uninitialised }, range);
                }
            }
            LifetimeStart::Parts(addr, parts) => {
                for part in parts.iter() {
                    let var = self.temporary(part.ty);
                    self.vars[var.index()].float = part.float;
                    self.emit(Op::Havoc { var, origin: HavocOrigin::Uninitialised }, range);
                    let value = self.exprs.var(var, part.ty);
                    let addr = self.offset_address(*addr, i128::from(part.offset));
                    self.emit(Op::Store { addr, value, region: RegionId::new(0) }, range);
                }
            }
        }
    }

    pub(super) fn alloc(&mut self, var: VarId, size: ExprId, kind: AllocKind, range: Range) {
        self.emit(Op::Alloc { var, size, kind, region: RegionId::new(0) }, range);
    }

    /// `(T){..}`, which lives as long as its block.
    pub(super) fn compound_literal(&mut self, ty: Type, init: ExprRef, range: Range) -> Lvalue {
        let ty = self.completed_by(ty, Some(init));
        let (binding, lifetime) = if self.at_file_scope() {
            let more = self.flexible_room(&ty, Some(init));
            (self.static_binding("(literal)", "literal", ty, true, more), LifetimeStart::Nothing)
        } else {
            self.local_binding("(literal)", ty, true, true, range.0)
        };
        self.start_lifetime(&lifetime, true, range);
        match binding {
            Binding::Place(place, ty) => {
                self.initialise(&place, &ty, init, false, range);
                Lvalue::new(place, ty)
            }
            _ => Lvalue::new(Place::Unmodelled("compound literal".into()), Type::INT),
        }
    }
}
