// SPDX-License-Identifier: Apache-2.0
//! What a function without a body can reach from an argument, as far as types tell.
//!
//! In `checksum(in->tag, 4)` with a parameter `const unsigned char *`, it reads bytes, and finds
//! neither the pointers nor the callbacks beside them. In `inflate(&png->stream)` it has that member,
//! and what the pointers in it lead to.
//!
//! A pointer to a structure also stands for the structure around it, if that is an idiom of C: for a
//! first member (C17 6.7.2.1p15), for the link of an intrusive list or tree, and for a member of a
//! structure to which the program applies `offsetof`, as `container_of` does.

use c_syntax::ast::{Expr, ExprRef, Unary};
use cfa::pointees::{Link, Pointee, PointeeId, Pointees};
use cfa::{Congruence, FuncId, MachineModel};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::UnitModel;
use crate::compatibility::{Agreement, CallSite};
use crate::layout::{Member, Record, size_align};
use crate::spelling::Spelling;
use crate::types::{FunctionType, Type};

/// The memory that a function without a body can reach through a pointer argument.
pub struct Access {
    /// What the argument points to.
    pub pointee: PointeeId,
    /// The size in bytes of the member to which the access is confined; `None` for the whole
    /// object.
    pub member_size: Option<u64>,
}

/// A structure or union that can be found from a pointer to one of its members.
#[derive(Clone, Copy)]
struct Container {
    record: usize,
    /// The offset of the member in bytes.
    offset: u64,
}

/// Translates C types into [`Pointees`], a graph that describes which memory and callbacks a
/// function without a body can reach through its pointer arguments.
pub struct PointeeBuilder<'a> {
    records: &'a [Record],
    machine: MachineModel,
    /// The functions whose addresses are taken.
    functions: Vec<(FuncId, FunctionType)>,
    /// For each record, by index, the enclosing records that a callee might recover from a pointer
    /// to it, as with `container_of`.
    containers: FxHashMap<usize, Vec<Container>>,
    /// The nodes of the records, by record and by whether it is writable.
    known: FxHashMap<(usize, bool), PointeeId>,
    /// The result so far.
    pub pointees: Pointees,
}

impl<'a> PointeeBuilder<'a> {
    /// A builder for the `units` of a program, in which the addresses of `functions` are taken.
    pub fn new(
        records: &'a [Record],
        machine: MachineModel,
        units: impl Iterator<Item = UnitModel<'a>>,
        functions: Vec<(FuncId, FunctionType)>,
    ) -> Self {
        let measured = FxHashSet::from_iter(units.flat_map(operands_of_offsetof));
        let mut containers: FxHashMap<usize, Vec<Container>> = FxHashMap::default();
        for (record, outer) in records.iter().enumerate() {
            for member in outer.members.iter().flatten() {
                if let Type::Record(inner) = member.ty
                    && (member.bit == 0 || measured.contains(&record) || is_link(records, inner))
                {
                    let container = Container { record, offset: member.bit / 8 };
                    containers.entry(inner).or_default().push(container);
                }
            }
        }
        let (known, pointees) = Default::default();
        Self { records, machine, functions, containers, known, pointees }
    }

    /// A pointee of unknown layout, which may contain pointers to any data and to callbacks.
    pub fn untyped(&mut self, writable: bool) -> PointeeId {
        self.pointees.add(Pointee::Untyped { writable, has_callbacks: true })
    }

    /// What a function without a body can reach through the pointer `argument`, whose target is
    /// `writable` or not. The callee may use the type of the `parameter`, if there is one, and the
    /// types that the argument has before and after its casts.
    pub fn argument(
        &mut self,
        unit: UnitModel<'_>,
        argument: ExprRef,
        parameter: Option<&Type>,
        writable: bool,
    ) -> Access {
        let mut operand = argument;
        while let Expr::Cast(_, inner) = unit.ast().expr(operand) {
            operand = *inner;
        }
        let own = [argument, operand].map(|expr| unit.type_of(expr).decayed());
        let mut targets = Vec::new();
        for ty in parameter.into_iter().chain(&own) {
            if let Type::Pointer(target) = ty
                && !targets.contains(&&**target)
            {
                targets.push(&**target);
            }
        }
        let is_converted = targets.len() > 1;
        targets.retain(|target| **target != Type::Void);
        if targets.is_empty() || !targets.iter().all(|target| self.has_layout(target)) {
            return Access { pointee: self.untyped(writable), member_size: None };
        }

        let member_size = self.member_size(unit, operand, is_converted);
        let spelling = if argument == operand && targets.len() == 1 {
            unit.spelling_of(argument).target()
        } else {
            Spelling::default()
        };
        let mut links = Vec::new();
        for target in targets {
            match target {
                // One member is no array.
                Type::Record(_) if member_size == self.size(target) => {
                    self.add_links(target, &spelling, Congruence::constant(0), &mut links);
                }
                _ => links.extend(self.links_of_array(target, &spelling)),
            }
        }
        Access { pointee: self.pointees.add(Pointee::Typed { writable, links }), member_size }
    }

    /// The size of the member `s.m`, if `argument` is `&s.m` or the start of that array and the
    /// callee is assumed to access only that member; otherwise `None`. If the pointer
    /// `is_converted` to another type, only an array member confines the access.
    fn member_size(
        &self,
        unit: UnitModel<'_>,
        argument: ExprRef,
        is_converted: bool,
    ) -> Option<u64> {
        let ast = unit.ast();
        let (member, must_be_array) = match *ast.expr(argument) {
            Expr::Unary(Unary::AddrOf, operand) => match *ast.expr(operand) {
                Expr::Index(array, index) if matches!(ast.expr(index), Expr::Number("0")) => {
                    (array, true)
                }
                _ => (operand, is_converted),
            },
            _ => (argument, true),
        };
        let ty = unit.type_of(member);
        let has_container = matches!(
            ty.innermost_element(), Type::Record(record) if self.containers.contains_key(record)
        );
        if !matches!(ast.expr(member), Expr::Member { .. })
            || must_be_array && !matches!(ty, Type::Array(..))
            || has_container
            || self.is_flexible(&ty)
        {
            return None;
        }
        self.size(&ty)
    }

    /// Whether a type is, or ends in, an array that may be longer than it is declared.
    fn is_flexible(&self, ty: &Type) -> bool {
        match *ty {
            Type::Array(_, length) => length.is_none_or(|length| length <= 1),
            Type::Record(record) => {
                self.members(record).last().is_some_and(|last| self.is_flexible(&last.ty))
            }
            _ => false,
        }
    }

    fn members(&self, record: usize) -> &'a [Member] {
        self.records[record].members.as_deref().unwrap_or_default()
    }

    fn size(&self, ty: &Type) -> Option<u64> {
        size_align(ty, self.records, self.machine).map(|(size, _)| size)
    }

    /// Whether `ty` is a data type in which the positions of pointers are known.
    fn has_layout(&self, ty: &Type) -> bool {
        let element = ty.innermost_element();
        !matches!(element, Type::Void | Type::Function(_)) && self.size(element).is_some()
    }

    /// The links (positions that may hold pointers, each with its pointee) of an array of `ty` of
    /// any length, and of the records that may enclose a `ty`.
    fn links_of_array(&mut self, ty: &Type, spelling: &Spelling) -> Vec<Link> {
        let (mut links, mut open) = (Vec::new(), vec![(ty.clone(), 0)]);
        while let Some((ty, start)) = open.pop() {
            let stride = self.size(&ty).unwrap_or(1);
            self.add_links(&ty, spelling, Congruence::new(stride.into(), start), &mut links);
            if let Type::Record(record) = ty {
                for container in self.containers.get(&record).into_iter().flatten() {
                    let start = start - i128::from(container.offset);
                    open.push((Type::Record(container.record), start));
                }
            }
        }
        links
    }

    /// Appends to `links` the positions that may hold pointers, each with its pointee, for values
    /// of type `ty` that lie at the byte `offsets`.
    fn add_links(
        &mut self,
        ty: &Type,
        spelling: &Spelling,
        offsets: Congruence,
        links: &mut Vec<Link>,
    ) {
        match ty {
            Type::Pointer(target) => {
                let target = self.behind_pointer(target, &spelling.target());
                links.push(Link { offsets, is_integer: false, target });
            }
            Type::Array(element, _) | Type::Vla(element, _) => {
                let offsets = offsets.modulo(self.size(element).unwrap_or(1).into());
                self.add_links(element, &spelling.target(), offsets, links);
            }
            Type::Record(record) if self.has_layout(ty) => {
                self.add_members(*record, offsets, links);
            }
            Type::Int(integer) | Type::BitInt(integer) => {
                if integer.bits >= self.machine.pointer_bits {
                    links.push(Link { offsets, is_integer: true, target: self.untyped(true) });
                }
            }
            Type::Record(_) | Type::VaList | Type::Unknown(_) => {
                let (offsets, target) = (Congruence::TOP, self.untyped(true));
                links.push(Link { offsets, is_integer: false, target });
            }
            Type::Int128 { .. } | Type::Vector(..) => {
                let (offsets, target) = (Congruence::TOP, self.untyped(true));
                links.push(Link { offsets, is_integer: true, target });
            }
            Type::Void | Type::Bool | Type::Float(..) | Type::Complex(_) | Type::Function(_) => {}
        }
    }

    /// Appends the links of the members of a record. Beside a callback that takes a `void *`, a member
    /// of that type is the context of the callback, whose layout only the program knows.
    fn add_members(&mut self, record: usize, start: Congruence, links: &mut Vec<Link>) {
        let members = self.members(record);
        let has_context = members.iter().any(|member| takes_context(&member.ty));
        for member in members {
            let offsets = start + Congruence::constant((member.bit / 8).into());
            if has_context && is_void_pointer(&member.ty) {
                let target = self.opaque(&member.spelling.target());
                links.push(Link { offsets, is_integer: false, target });
            } else {
                self.add_links(&member.ty, &member.spelling, offsets, links);
            }
        }
    }

    /// The pointee for a pointer to `target` that the callee finds in memory. The pointee is
    /// writable unless `spelling` says `const`.
    fn behind_pointer(&mut self, target: &Type, spelling: &Spelling) -> PointeeId {
        let writable = !spelling.qualifiers().constant;
        match *target {
            Type::Function(ref ty) => {
                let candidates = self.functions_of_type(ty);
                self.pointees.add(Pointee::Function(candidates))
            }
            // It is private to the callee.
            Type::Record(record) if self.records[record].members.is_none() => self.opaque(spelling),
            _ if !self.has_layout(target) => self.untyped(writable),
            Type::Record(record) => {
                if let Some(&known) = self.known.get(&(record, writable)) {
                    return known;
                }
                // The links may lead back to this node.
                let id = self.pointees.add(Pointee::Typed { writable, links: Vec::new() });
                self.known.insert((record, writable), id);
                let links = self.links_of_array(target, spelling);
                self.pointees[id] = Pointee::Typed { writable, links };
                id
            }
            _ => {
                let links = self.links_of_array(target, spelling);
                self.pointees.add(Pointee::Typed { writable, links })
            }
        }
    }

    /// Data that the callee may write, but in which it finds no function of the program.
    fn opaque(&mut self, spelling: &Spelling) -> PointeeId {
        let writable = !spelling.qualifiers().constant;
        self.pointees.add(Pointee::Untyped { writable, has_callbacks: false })
    }

    /// The address-taken functions that a pointer to a function of type `ty` may call: those to
    /// which the arguments can be passed, or all if `ty` has no parameters.
    fn functions_of_type(&self, ty: &FunctionType) -> Vec<FuncId> {
        let call = CallSite { ty, arguments: &ty.params, uses_result: false };
        let mut found = Vec::new();
        for (func, callee) in &self.functions {
            // By convention, `void (*)(void)` holds a function of any type.
            let may_be_called = ty.params.is_empty()
                || call.agreement(callee, false, self.records, self.machine) <= Agreement::Passable;
            if may_be_called {
                found.push(*func);
            }
        }
        found
    }
}

/// The records that are operands of `offsetof` in a unit.
fn operands_of_offsetof(unit: UnitModel<'_>) -> Vec<usize> {
    let mut found = Vec::new();
    for (at, (expr, _)) in unit.ast().exprs.iter().enumerate() {
        if matches!(expr, Expr::Offsetof(..))
            && let Some(written) = unit.written_type(ExprRef(at as u32))
            && let Type::Record(record) = written.ty
        {
            found.push(record);
        }
    }
    found
}

/// Whether a record points to its own type, as the link of an intrusive list or tree does.
fn is_link(records: &[Record], record: usize) -> bool {
    let own = Type::Pointer(Type::Record(record).into());
    records[record].members.iter().flatten().any(|member| *member.ty.innermost_element() == own)
}

fn is_void_pointer(ty: &Type) -> bool {
    matches!(ty, Type::Pointer(target) if **target == Type::Void)
}

/// Whether a type is a pointer to a function with a parameter `void *`.
fn takes_context(ty: &Type) -> bool {
    let Type::Pointer(target) = ty else { return false };
    matches!(&**target, Type::Function(function) if function.params.iter().any(is_void_pointer))
}
