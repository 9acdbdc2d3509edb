// SPDX-License-Identifier: Apache-2.0
//! Whether the state of an execution lies within an abstract state: the meaning of each kind of fact.
//!
//! Variables and cells give equations for the symbols, and pointers tell which objects of the execution
//! an abstract object stands for. A symbol that the equations leave open may take any value, so a
//! mismatch is certain, and a match is not.

use std::sync::Arc;

use cfa::eval::binary_value;
use cfa::{EdgeId, IntTy, ObjectId};
use cfa_replay::{
    Concrete, Concretisation, Creator, Execution, Instance, Mismatch, Pointing, require,
};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::MemoryDomain;
use crate::constraints::Constraints;
use crate::contents::{Contents, Places};
use crate::context::Context;
use crate::eval::{preserved_stride, quadrants};
use crate::form::{Form, Symbol};
use crate::state::{Operation, State};
use crate::value::{Base, Flags, Hull, Object, Pointee, Value};

/// The most cells that are compared for one object, and the most bytes or elements for one fact.
const MAX_ELEMENTS: usize = 64;

/// A form that is congruent to a number modulo `2^bits`.
#[derive(Clone, Copy)]
struct Equation {
    form: Form,
    number: i128,
    bits: u32,
}

struct Membership<'s> {
    context: &'s Context,
    state: &'s State,
    execution: &'s Execution<'s>,
    /// The constraints of the abstract state, together with the equations that have a unique
    /// solution.
    constraints: Constraints,
    /// The equations that do not yet have a unique solution.
    open: Vec<Equation>,
    /// The concrete object that each symbolic base stands for; `None` for a null pointer.
    bases: FxHashMap<Symbol, Option<Instance>>,
    /// The abstract objects, each paired with a concrete object that it must describe.
    described: Vec<(Object, Instance)>,
    seen: FxHashSet<(Object, Instance)>,
}

impl Concretisation for MemoryDomain {
    fn admits(&self, state: &State, execution: &Execution<'_>) -> Result<(), Mismatch> {
        let context = &self.context;
        let mut membership = Membership {
            context,
            state,
            execution,
            constraints: state.constraints.clone(),
            open: Vec::new(),
            bases: FxHashMap::default(),
            described: Vec::new(),
            seen: FxHashSet::default(),
        };
        membership.variables()?;
        membership.cells()?;
        membership.solve()?;
        membership.views()?;
        membership.operations()?;
        membership
            .described
            .iter()
            .try_for_each(|&(object, instance)| membership.arrays(object, instance))
    }

    fn size(&self, state: &State) -> usize {
        state.size() + state.memory.0.len() + state.frame().0.len()
    }
}

impl Operation {
    /// What the result must be, if the constraints leave each operand one value.
    pub(crate) fn value(&self, constraints: &Constraints) -> Option<i128> {
        let [left, right] = self.operands.map(|form| constraints.interval(&form).as_constant());
        let (left, right) = (self.ty.wrap(left?), self.ty.wrap(right?));
        match self.op {
            Some(op) => binary_value(op, self.ty, left, right).ok(),
            None => Some(left.div_euclid(preserved_stride(&self.operands[0], self.ty))),
        }
    }
}

impl Membership<'_> {
    fn variables(&mut self) -> Result<(), Mismatch> {
        let (state, module) = (self.state, self.context.module());
        for &(var, ref value) in state.scopes.iter().rev().flat_map(|scope| scope.iter()) {
            let concrete = self.execution.variable(var);
            let name = &module.vars[var.index()].name;
            self.value(value, concrete).map_err(|why| format!("`{name}` {why}"))?;
        }
        Ok(())
    }

    /// Matches the cells of the declared objects, and of all objects reachable from declared
    /// objects or variables, against the concrete memory.
    fn cells(&mut self) -> Result<(), Mismatch> {
        let state = self.state;
        for &(object, _) in state.memory.iter() {
            if self.context.declared(object).is_some() {
                self.describe(object, self.execution.declared(ObjectId::new(object.index())));
            }
        }
        let mut done = 0;
        while let Some(&(object, instance)) = self.described.get(done) {
            let contents = self.contents(object).ok_or("a live object is taken not to exist")?;
            let is_only =
                contents.is_many || self.described[..done].iter().all(|other| other.0 != object);
            require(is_only, || {
                format!("{} is taken for one object, but is several", self.name(object))
            })?;
            for cell in contents.cells.iter().step_by(contents.cells.len() / MAX_ELEMENTS + 1) {
                if let Some(concrete) =
                    self.execution.load(instance, cell.offset.into(), cell.value.bytes())
                {
                    self.value(&cell.value, concrete).map_err(|why| {
                        format!("offset {} of {} {why}", cell.offset, self.name(object))
                    })?;
                }
            }
            done += 1;
        }
        Ok(())
    }

    /// The facts about an object. A read-only one is in the state until it is initialised.
    fn contents(&self, object: Object) -> Option<Arc<Contents>> {
        self.state.memory.get(object).cloned().or_else(|| self.state.contents(self.context, object))
    }

    fn name(&self, object: Object) -> String {
        self.context
            .declared(object)
            .map_or("an allocated object".into(), |declared| format!("`{}`", declared.name))
    }

    fn describe(&mut self, object: Object, instance: Instance) {
        if self.execution.is_live(instance) && self.seen.insert((object, instance)) {
            self.described.push((object, instance));
        }
    }

    fn value(&mut self, value: &Value, concrete: Concrete) -> Result<(), Mismatch> {
        let (Concrete { number, pointing }, word) = (concrete, self.context.word);
        if value.base == Base::None {
            return require(self.equate(value.form, number, value.ty.bits), || {
                format!("is {number}")
            });
        }
        let referent = self.state.referent(self.context, value);
        self.pointee(&referent.pointee, concrete, value.is_displaced)?;
        let is_number = referent.pointee.flags.contains(Flags::NUMBER);
        let object = match pointing {
            // A number may be any address in an exposed object; the offset is that of the other cases.
            Pointing::Into(instance, _) if is_number && self.is_exposed(instance) => return Ok(()),
            Pointing::Into(instance, offset) => {
                let size = self.execution.size(instance);
                require(self.equate(value.form, offset, word.bits), || {
                    format!("has the offset {offset}")
                })?;
                require(
                    self.equate(referent.size, size, word.bits)
                        && referent.least_size <= Some(size),
                    || format!("points to an object of {size} bytes"),
                )?;
                let targets = referent.pointee.targets.objects().iter().copied();
                if let [object] =
                    Vec::from_iter(targets.filter(|&object| self.may_be(object, instance)))[..]
                    && self.context.declared(object).is_none()
                {
                    self.describe(object, instance);
                }
                Some(instance)
            }
            Pointing::Nowhere if referent.pointee.flags & Flags::NO_OBJECT == Flags::NULL => {
                require(
                    referent.least_size.is_none() || self.equate(referent.size, 0, word.bits),
                    || "is null, though its capacity is not 0".into(),
                )?;
                None
            }
            Pointing::Nowhere | Pointing::ByAddress => return Ok(()),
        };
        let Base::Symbol(base) = value.base else { return Ok(()) };
        require(*self.bases.entry(base).or_insert(object) == object, || {
            "is taken to share its object with another pointer".into()
        })
    }

    /// Whether the abstract `object` and the concrete object `instance` come from the same
    /// declaration or allocation edge.
    fn may_be(&self, object: Object, instance: Instance) -> bool {
        match self.execution.creator(instance) {
            Creator::Declaration(id) => id.index() == object.index(),
            Creator::Allocation(edge) => {
                self.context.allocation_edge(object) == Some(EdgeId::new(edge))
            }
        }
    }

    fn is_exposed(&self, instance: Instance) -> bool {
        let exposed = &self.state.exposed;
        exposed.is_all || exposed.objects().iter().any(|&object| self.may_be(object, instance))
    }

    fn pointee(
        &self,
        pointee: &Pointee,
        concrete: Concrete,
        is_displaced: bool,
    ) -> Result<(), Mismatch> {
        let Pointee { targets, flags } = pointee;
        match concrete.pointing {
            Pointing::ByAddress => Ok(()),
            Pointing::Nowhere => {
                let is_null = flags.contains(Flags::NULL) && (concrete.number == 0 || is_displaced);
                require(is_null || flags.intersects(Flags::NUMBER | Flags::INVALID), || {
                    format!("is {}, and no address", concrete.number)
                })
            }
            // The address of a declared object is never used after its lifetime.
            Pointing::Into(instance, _)
                if !self.execution.is_live(instance)
                    && matches!(self.execution.creator(instance), Creator::Allocation(_)) =>
            {
                require(flags.intersects(Flags::DEAD | Flags::NUMBER), || {
                    "points to a dead object".into()
                })
            }
            Pointing::Into(instance, _) => {
                let is_target = targets.is_all
                    || targets.objects().iter().any(|&object| self.may_be(object, instance));
                require(is_target || flags.contains(Flags::NUMBER), || {
                    "points to another object".into()
                })
            }
        }
    }

    /// Adds the equation `form == number` modulo `2^bits`. Returns `false` if it is found to have
    /// no solution.
    fn equate(&mut self, form: Form, number: i128, bits: u32) -> bool {
        if let Some(constant) = form.as_constant() {
            return (constant - number).trailing_zeros() >= bits;
        }
        let (ty, difference) = (IntTy { bits, signed: false }, form.shifted(-number));
        let Interval { low, high } = self.constraints.interval(&difference);
        // The multiples of 2^bits between the bounds are those that start a quadrant.
        let multiples = if self.constraints.interval(&difference).lower().is_some() {
            quadrants(Interval::new(low - 1, high), ty)
        } else {
            None
        };
        match multiples.map(|quadrants| (quadrants.end() - quadrants.start(), *quadrants.end())) {
            Some((0, _)) => false,
            Some((1, last)) => self
                .constraints
                .assume_within(&difference, Interval::constant(last << bits))
                .is_ok(),
            _ => {
                self.open.push(Equation { form, number, bits });
                true
            }
        }
    }

    /// Retries the unsolved equations as long as other equations narrow their solutions, and then
    /// tests the constraints.
    fn solve(&mut self) -> Result<(), Mismatch> {
        let mut count = usize::MAX;
        let mut is_solvable = true;
        while is_solvable && self.open.len() < count {
            count = self.open.len();
            for Equation { form, number, bits } in std::mem::take(&mut self.open) {
                is_solvable &= self.equate(form, number, bits);
            }
        }
        require(is_solvable && self.constraints.may_hold(), || {
            "a relation between values does not hold".into()
        })
    }

    fn constant(&self, form: &Form) -> Option<i128> {
        self.constraints.interval(form).as_constant()
    }

    fn views(&mut self) -> Result<(), Mismatch> {
        for view in self.state.views.iter() {
            let instance = match view.base {
                Base::None => None,
                Base::Declared(object) => {
                    Some(self.execution.declared(ObjectId::new(object.index())))
                }
                Base::Symbol(base) => self.bases.get(&base).copied().flatten(),
            };
            if let Some((instance, offset)) = instance.zip(self.constant(&view.offset))
                && self.execution.is_live(instance)
                && let Some(concrete) = self.execution.load(instance, offset, view.value.bytes())
            {
                self.value(&view.value, concrete)
                    .map_err(|why| format!("a remembered element {why}"))?;
            }
        }
        self.solve()
    }

    fn operations(&mut self) -> Result<(), Mismatch> {
        for operation in self.state.operations.iter() {
            if let Some(value) = operation.value(&self.constraints) {
                require(self.equate(operation.result, value, operation.ty.bits), || {
                    format!("the remembered result of an operation is not {value}")
                })?;
            }
        }
        self.solve()
    }

    /// Tests that the concrete object `instance` satisfies the string facts and the segments of the
    /// abstract `object`.
    fn arrays(&self, object: Object, instance: Instance) -> Result<(), Mismatch> {
        let Some(contents) = self.contents(object) else { return Ok(()) };
        self.strings(&contents, instance)
            .and_then(|()| self.segments(&contents, instance))
            .map_err(|why| format!("in {}, {why}", self.name(object)))
    }

    fn strings(&self, contents: &Contents, instance: Instance) -> Result<(), Mismatch> {
        let size = self.execution.size(instance);
        let is_zero = |offset: i128| {
            self.execution.load(instance, offset, 1).is_none_or(|byte| byte.number == 0)
        };
        for zeros in &contents.zeros {
            let offsets = (zeros.start..zeros.end).take_while(|&offset| i128::from(offset) < size);
            for offset in offsets.take(MAX_ELEMENTS) {
                require(
                    !zeros.has(Places::one(offset, 1).grid, false) || is_zero(offset.into()),
                    || format!("byte {offset} is not 0"),
                )?;
            }
        }
        require(!contents.ends_with_zero || is_zero(size - 1), || "the last byte is not 0".into())?;
        let Some(terminator) = contents.terminator else { return Ok(()) };
        let Interval { low, high } = self.constraints.interval(&terminator);
        require(
            high.saturating_sub(low) > MAX_ELEMENTS as i128 || (low..=high).any(is_zero),
            || format!("no string ends at an offset from {low} to {high}"),
        )
    }

    fn segments(&self, contents: &Contents, instance: Instance) -> Result<(), Mismatch> {
        for segment in &contents.segments {
            let (grid, end) = (segment.grid, self.constraints.interval(&segment.end).low);
            let offsets = (i128::from(grid.start)..end).step_by(grid.stride as usize);
            for offset in offsets.take(MAX_ELEMENTS) {
                let Some(concrete) = self.execution.load(instance, offset, grid.bytes) else {
                    break;
                };
                let hull = segment.values.as_ref().ok_or("an array is taken to have no element")?;
                self.hull(hull, concrete, 8 * grid.bytes as u32)
                    .map_err(|why| format!("the element at offset {offset} {why}"))?;
            }
        }
        Ok(())
    }

    fn hull(&self, hull: &Hull, concrete: Concrete, bits: u32) -> Result<(), Mismatch> {
        let has = |number: i128| {
            let (Some(low), Some(high)) = (hull.range.lower(), hull.range.upper()) else {
                return true;
            };
            let least = low + (number - low).rem_euclid(1 << bits);
            let is_only = least + (1 << bits) > high;
            least <= high && (!is_only || (least - low) % hull.stride.max(1) == 0)
        };
        let Some(pointer) = &hull.pointer else {
            return require(has(concrete.number), || format!("is {}", concrete.number));
        };
        self.pointee(&pointer.pointee, concrete, false)?;
        let Pointing::Into(instance, offset) = concrete.pointing else { return Ok(()) };
        let size = self.execution.size(instance);
        let is_inside = has(offset) && pointer.size.contains(size) && size - offset >= pointer.room;
        require(is_inside || pointer.pointee.flags.contains(Flags::NUMBER), || {
            format!("has the offset {offset} in an object of {size} bytes")
        })
    }
}
