// SPDX-License-Identifier: Apache-2.0
//! The values that a state gives to the lvalues in scope, such as `i`, `r->size` and `line[i]`.
//!
//! The lvalues are found as a debugger finds them, by following the types of the variables. Each is
//! then loaded as the program would load it, which brings in the invariants of its field. Only
//! lvalues that can certainly be read are listed.

use std::borrow::Cow;
use std::collections::VecDeque;

use cfa::types::{Kind, Length, RecordId, Type};
use cfa::{CheckedModule, Declaration, IntTy, Scope, VarId};
use cfa_analysis::Damage;
use cpa_core::domain::Detail;
use mem_invariants::{Heap, Path};
use mem_numbers::Form;
use mem_values::{Class, Place};
use numeric::Interval;

use crate::cells::Location;
use crate::state::{ObjectIndex, State, Value};

/// The number of lvalues from which no further variable or pointer is followed.
const MAX_LVALUES: usize = 80;
/// The most pointers that an lvalue goes through.
const MAX_DEREFERENCES: usize = 2;
/// The most elements that are listed of one array.
const MAX_ELEMENTS: usize = 4;

/// An integer, pointer or array with its value. The value of an array is its address.
#[derive(Clone)]
pub(super) struct Lvalue<'d> {
    pub(super) path: Path,
    pub(super) ty: &'d Type,
    /// The form of an integer is its exact value.
    pub(super) value: Value,
    /// Whether a pointer lies within its object or at its end, if it has an object.
    pub(super) is_in_bounds: bool,
    dereferences: usize,
}

/// Some lvalues, with the state that their values refer to.
pub(super) struct Snapshot<'d> {
    pub(super) state: State,
    pub(super) lvalues: Vec<Lvalue<'d>>,
}

impl<'d> Snapshot<'d> {
    /// Reads what `variables` lead to in `state`, a state of the fixpoint `heap`. Loads have side
    /// effects on the unknowns, and so work on `scratch`, a copy of `heap`.
    pub(super) fn new(
        state: &State,
        heap: &Heap,
        scratch: &mut Cow<'_, Heap>,
        checked: &'d CheckedModule,
        variables: &[&'d Declaration],
    ) -> Self {
        let mut reader = Reader {
            original: state,
            heap,
            scratch,
            checked,
            state: state.clone(),
            lvalues: Vec::new(),
            unfollowed: VecDeque::new(),
            followed: Vec::new(),
            dereferences: 0,
            variables: Vec::new(),
        };
        let is_local = |variable: &&Declaration| variable.visible.end != u32::MAX;
        let (mut locals, globals): (Vec<_>, Vec<_>) = variables.iter().copied().partition(is_local);
        locals.reverse();
        reader.read_all(&locals);
        reader.read_all(&globals);
        Self { state: reader.state, lvalues: reader.lvalues }
    }

    pub(super) fn get(&self, text: &str) -> Option<&Lvalue<'d>> {
        self.lvalues.iter().find(|lvalue| lvalue.path.text == text)
    }
}

/// Where the value of an lvalue is kept.
#[derive(Clone, Copy)]
enum Storage<'d> {
    /// In the variables of the module that make up this variable.
    Parts(&'d Declaration),
    /// At a distance from the anchor of an object.
    Memory(ObjectIndex, Form),
}

struct Reader<'a, 'h, 'd> {
    original: &'a State,
    heap: &'a Heap,
    scratch: &'a mut Cow<'h, Heap>,
    checked: &'d CheckedModule,
    /// The original state after the loads so far.
    state: State,
    lvalues: Vec<Lvalue<'d>>,
    unfollowed: VecDeque<Lvalue<'d>>,
    /// The pointers whose targets are listed. An alias would only repeat them.
    followed: Vec<(Value, &'d Type)>,
    /// The number of pointers through which the current lvalue is reached.
    dereferences: usize,
    /// The variables that the current lvalue names.
    variables: Vec<String>,
}

impl<'d> Reader<'_, '_, 'd> {
    /// Lists some variables, and then what they point to, breadth first.
    fn read_all(&mut self, variables: &[&'d Declaration]) {
        self.dereferences = 0;
        for &variable in variables {
            if !variable.ty.is_transparent() || self.lvalues.len() >= MAX_LVALUES {
                continue;
            }
            let storage = match variable.object {
                Some(object) => {
                    let class = Class::declared(object);
                    Storage::Memory(self.state.declared(self.scratch.to_mut(), class), Form::ZERO)
                }
                None => Storage::Parts(variable),
            };
            self.variables = vec![variable.name.to_string()];
            self.read(variable.name.to_string(), &variable.ty, storage);
        }
        while let Some(pointer) = self.unfollowed.pop_front() {
            if pointer.dereferences < MAX_DEREFERENCES && self.lvalues.len() < MAX_LVALUES {
                self.dereferences = pointer.dereferences + 1;
                self.follow(&pointer);
            }
        }
    }

    /// Lists the lvalue `text`, or its members.
    fn read(&mut self, text: String, ty: &'d Type, storage: Storage<'d>) {
        let value = match (&ty.kind, storage) {
            (Kind::Record(record), _) => {
                return self.read_members(&format!("{text}."), record.id, storage);
            }
            (Kind::Array(_, Length::Constant(_)), Storage::Memory(object, offset)) => {
                // Most arrays in scope have nothing to do with the state.
                let is_used = object.index() < self.original.objects.len();
                is_used.then(|| Value::pointer(object, offset, self.heap.word))
            }
            (_, Storage::Memory(object, offset)) => self.value_in_memory(object, offset, ty),
            (_, Storage::Parts(declaration)) => {
                let path = &text[declaration.name.len()..];
                let part = declaration.parts.iter().find(|(_, own)| **own == *path);
                part.and_then(|&(var, _)| self.value_of_variable(var, ty))
            }
        };
        if let Some(value) = value {
            self.list(text, ty, self.state.resolved(value));
        }
    }

    fn list(&mut self, text: String, ty: &'d Type, mut value: Value) {
        let mut is_in_bounds = false;
        match (ty.integer(), value.object) {
            (Some(_), Some(_)) => return,
            (Some(ty), None) => value = Value::number(self.state.exact(value.form, ty), ty),
            (_, Some(object)) => is_in_bounds = self.is_inside(object, value.form, 0),
            (_, None) => {}
        }
        let path = Path { text, variables: self.variables.clone() };
        let lvalue = Lvalue { path, ty, value, is_in_bounds, dereferences: self.dereferences };
        self.unfollowed.push_back(lvalue.clone());
        self.lvalues.push(lvalue);
    }

    /// Lists the members of a record. `prefix` ends with `.` or `->`.
    fn read_members(&mut self, prefix: &str, record: RecordId, storage: Storage<'d>) {
        for member in &self.checked.module.record(record).members {
            let Some(offset) = member.offset else { continue };
            let storage = match storage {
                Storage::Parts(_) => storage,
                Storage::Memory(object, start) => {
                    Storage::Memory(object, start.shifted(offset.into()))
                }
            };
            if let Some(name) = &member.name {
                self.read(format!("{prefix}{name}"), &member.ty, storage);
            } else if let Some(inner) = member.ty.record() {
                self.read_members(prefix, inner.id, storage);
            }
        }
    }

    /// Lists what a pointer or array leads to, if it certainly has a live object.
    fn follow(&mut self, Lvalue { path, ty, value, .. }: &Lvalue<'d>) {
        let text = &path.text;
        let (Some(target), Some(object)) = (ty.inner(), value.object) else {
            return;
        };
        let data = self.state.object(object);
        if !data.flags.is_empty()
            || data.targets.is_empty()
            || self.followed.contains(&(*value, target))
        {
            return;
        }
        self.followed.push((*value, target));
        self.variables.clone_from(&path.variables);
        if let Some(record) = target.record() {
            return self.read_members(
                &format!("{text}->"),
                record.id,
                Storage::Memory(object, value.form),
            );
        }
        let Some(bytes) = self.representation(target).map(|ty| i64::from(ty.bits / 8)) else {
            return;
        };
        let cells = self.original.cells.iter().rev();
        let cells = cells.filter(|cell| cell.object == object && cell.value.bytes() == bytes);
        for cell in cells.take(MAX_ELEMENTS) {
            let index = cell.offset.minus(&value.form).and_then(|it| it.divided(bytes.into()));
            if let Some(index) = index.and_then(|index| self.subscript(&index, ty)) {
                self.variables = [&path.variables[..], &index.variables].concat();
                self.read(
                    format!("{text}[{}]", index.text),
                    target,
                    Storage::Memory(object, cell.offset),
                );
            }
        }
    }

    /// A constant or a listed integer with the value `index`, for a subscript of the type `base`.
    fn subscript(&self, index: &Form, base: &Type) -> Option<Path> {
        if let Some(length) = base.length()
            && !self.state.numbers.bounds(index).leq(Interval::new(0, i128::from(length) - 1))
        {
            return None;
        }
        if let Some(constant) = index.as_constant() {
            return Some(Path { text: constant.to_string(), variables: Vec::new() });
        }
        let is_equal = |it: &&Lvalue<'_>| it.ty.integer().is_some() && it.value.form == *index;
        self.lvalues.iter().find(is_equal).map(|lvalue| lvalue.path.clone())
    }

    /// The type in which the module holds an integer or pointer.
    fn representation(&self, ty: &Type) -> Option<IntTy> {
        if ty.is_pointer() { Some(self.heap.word) } else { ty.integer() }
    }

    fn is_inside(&mut self, object: ObjectIndex, offset: Form, bytes: i64) -> bool {
        let bytes = Form::constant(bytes.into());
        !self.state.object(object).targets.is_empty()
            && self.state.is_inside(self.scratch.to_mut(), object, &offset, &bytes)
    }

    fn value_of_variable(&mut self, var: VarId, ty: &Type) -> Option<Value> {
        let data = self.heap.ir.var(var);
        // Of a truth value, the module keeps only whether it is 0.
        if data.truth || self.representation(ty)?.bits != data.ty.bits {
            return None;
        }
        if data.scope != Scope::Global {
            return self.state.local(var);
        }
        let object = self.state.declared(self.scratch.to_mut(), Class::GLOBALS);
        let offset = Form::constant(Heap::offset_of_variable(var).into());
        self.load(Location { object, offset, bytes: (data.ty.bits / 8).into() }, ty)
    }

    fn value_in_memory(&mut self, object: ObjectIndex, offset: Form, ty: &Type) -> Option<Value> {
        let bytes = i64::from(self.representation(ty)?.bits / 8);
        let is_reversed = bytes > 1 && self.heap.module().machine.big_endian;
        if is_reversed || !self.is_inside(object, offset, bytes) {
            return None;
        }
        self.load(Location { object, offset, bytes }, ty)
    }

    /// The value at a valid `location`, from the invariants if they cover it, and else from its cell.
    fn load(&mut self, location: Location, ty: &Type) -> Option<Value> {
        let Location { object, offset, bytes } = location;
        let places = self.state.places(self.scratch.to_mut(), object, &offset, bytes);
        // Other code may have changed memory since the last step.
        if self.heap.tables.interference.at_worst() != Damage::None
            || places.iter().any(|&place| self.is_optimised_out(place))
        {
            return None;
        }
        let cached = self.original.cell_at(location).map(|at| self.original.cells[at].value);
        if places.is_empty() || !places.iter().all(|&place| self.is_tracked(place)) {
            return cached;
        }
        self.load_with_invariants(location, ty).or(cached)
    }

    fn load_with_invariants(&mut self, location: Location, ty: &Type) -> Option<Value> {
        let (representation, is_pointer) = (self.representation(ty)?, ty.is_pointer());
        let (scratch, mut state) = (self.scratch.to_mut(), self.state.clone());
        scratch.schedule.current = state.unit;
        // With this detail, a state has room for the most cells.
        scratch.detail = Detail::Modes;
        let value =
            state.load(scratch, location.object, location.offset, representation, is_pointer);
        // No store has been checked against a field or relation that a load has only now created.
        if scratch.fields.len() > self.heap.fields.len()
            || scratch.relations.len() > self.heap.relations.len()
        {
            return None;
        }
        let value = value.ok()?;
        self.state = state;
        Some(value)
    }

    /// Whether the invariant of the field at `place` holds here. A caller may keep a dirty cell for
    /// a field that the unit does not use.
    fn is_tracked(&self, place: Place) -> bool {
        let Some(field) = self.heap.known_field(place) else { return false };
        !self.heap.flags[self.state.unit.index()].used.get(field).is_empty()
            && !self.state.is_concurrent(self.heap)
    }

    fn is_optimised_out(&self, place: Place) -> bool {
        let object = self.heap.class(place.class).declared();
        let mut ranges =
            object.and_then(|it| self.heap.tables.optimised_out.get(&it)).into_iter().flatten();
        ranges.any(|it| place.overlaps(Place::scalar(place.class, it.start, it.end - it.start)))
    }
}
