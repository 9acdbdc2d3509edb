// SPDX-License-Identifier: Apache-2.0
//! Turns the chosen records into the steps of a scenario.
//!
//! The steps before the target repeat the test exactly. From the target on, arguments are inputs, and a step that
//! might then be an invalid use of the library is guarded or left out.

mod arguments;
mod guards;
mod memory;

use std::collections::BTreeSet;

use c_harness::signature::{Meaning, Purpose, Signature};
use cfa_vm::Address;
use itertools::Itertools;
use rustc_hash::FxHashMap;
use test_case::{Action, Base, Class, Guard, Scenario, Step, Value, Yield};

pub(super) use self::arguments::{has_number, has_text};
use self::guards::Guards;
use super::Facts;
use super::slice::may_move_ownership;
use crate::callees;
use crate::forms::Reliance;
use crate::log::{Call, ObjectId, Operand, Operation, Position, Source};

/// Bytes of the test that have become an input.
#[derive(Clone)]
struct Placed {
    address: Address,
    /// The position of the input.
    input: usize,
}

#[derive(Clone)]
pub(super) struct Builder<'f> {
    facts: &'f Facts,
    reliance: Reliance,
    scenario: Scenario,
    /// Whether the target has been reached.
    is_varied: bool,
    /// The step of each record that has one.
    steps: FxHashMap<Position, usize>,
    /// For each object of the test, its position in the scenario, and the stamp up to which it has been written.
    objects: FxHashMap<ObjectId, (usize, u32)>,
    placed: Vec<Placed>,
    guards: Guards,
    /// The guards that the operands of the current record need.
    needed: BTreeSet<Guard>,
}

impl<'f> Builder<'f> {
    /// The scenario with the records at some `positions`, and those of them whose inputs it varies.
    pub(super) fn build(
        facts: &'f Facts,
        positions: &BTreeSet<Position>,
        target: Position,
        reliance: Reliance,
    ) -> Option<(Scenario, Vec<Position>)> {
        let (inputs, objects, steps, given_away) = Default::default();
        let scenario = Scenario {
            test: facts.interface.unit_test.as_ref()?.digest,
            unit: facts.log.records[target].call()?.unit,
            calls_test: false,
            preamble: String::new(),
            inputs,
            objects,
            steps,
            set_up: 0,
            given_away,
        };
        let (steps, objects, placed, guards, needed) = Default::default();
        let mut this = Self {
            facts,
            reliance,
            scenario,
            is_varied: false,
            steps,
            objects,
            placed,
            guards,
            needed,
        };
        let (mut varied, mut wants_only_clean_up) = (Vec::new(), false);
        for &position in positions {
            let involved = &facts.handles.of[position];
            if position == target {
                (this.is_varied, this.scenario.set_up) = (true, this.scenario.steps.len());
            } else if wants_only_clean_up
                && !involved.is_clean_up
                && facts.log.records[position].call().is_some()
            {
                if may_move_ownership(facts, position) {
                    break;
                }
                continue;
            }
            let mut longer = this.clone();
            if longer.add(position, position == target).is_some() {
                varied.extend(
                    (longer.scenario.inputs.len() > this.scenario.inputs.len()).then_some(position),
                );
                this = longer;
            } else if position == target {
                return None;
            } else if position > target && !involved.is_clean_up {
                if may_move_ownership(facts, position) {
                    break;
                }
                wants_only_clean_up |= !involved.changed.is_empty();
                this.guards.lose(involved);
            } else if position < target
                && involved.changed.iter().any(|it| *it != super::handles::Handle::Global)
            {
                return None;
            }
        }
        let (mut scenario, preambles) =
            (this.scenario, &facts.interface.unit_test.as_ref()?.preambles);
        let preamble = preambles.get(&scenario.unit)?;
        scenario.preamble.clone_from(if scenario.calls_test {
            &preamble.with_test
        } else {
            &preamble.library
        });
        let undeclared = &facts.interface.unit_test.as_ref()?.undeclared;
        let calls = this
            .steps
            .keys()
            .sorted()
            .filter_map(|&it| facts.log.records[it].call()?.signature.as_deref());
        let calls = calls.filter(|it| undeclared.contains(&it.name) && !scenario.calls_test);
        let prototypes = String::from_iter(calls.filter_map(callees::prototype).unique());
        scenario.preamble += &prototypes;
        Some((scenario, varied))
    }

    /// Adds the steps for the record at a `position`. `None` if it cannot be repeated, or not safely.
    fn add(&mut self, position: Position, is_target: bool) -> Option<()> {
        let (record, is_later) = (&self.facts.log.records[position], self.is_varied && !is_target);
        self.needed.clear();
        if is_later && record.call().is_none() && record.operands().iter().any(|it| it.is_derived) {
            return None;
        }
        let (action, result) = match &record.operation {
            Operation::Call(call) => self.call(call, is_later)?,
            Operation::Load { from, size, class, .. } => {
                let declaration = match class {
                    Class::Pointer => "void *@",
                    Class::Unsigned => "unsigned long long @",
                    _ => "long long @",
                };
                let from = self.value(from, Class::Pointer)?;
                (Action::Load { from, size: *size }, Some((*class, declaration.into())))
            }
            // What the test writes into the library's objects suits only the original input.
            Operation::Store { .. } if is_later => return None,
            Operation::Store { to, size, value } => {
                let (to, value) = (self.value(to, Class::Pointer)?, self.stored_value(value)?);
                (Action::Store { to, size: *size, value }, None)
            }
        };
        let original = |class: Class| {
            if class == Class::Pointer { i64::from(record.value != 0) } else { record.value as i64 }
        };
        let result = result.map(|(class, declaration)| Yield {
            class,
            declaration,
            original: original(class),
        });
        let mut step = Step { action, result, guards: Vec::new() };
        if self.is_varied {
            let index = self.scenario.steps.len();
            let needed = std::mem::take(&mut self.needed);
            step.guards = self.guards.add(self.facts, position, index, &step, needed)?;
        }
        self.steps.insert(position, self.scenario.steps.len());
        self.scenario.steps.push(step);
        Some(())
    }

    /// The action for a `call`, with the class and the declaration of its result.
    fn call(&mut self, call: &Call, is_later: bool) -> Option<(Action, Option<(Class, String)>)> {
        let signature = call.signature.as_deref()?;
        if is_later && !self.facts.is_public(call) {
            return None;
        }
        let inputs = self.scenario.inputs.len();
        let mut arguments = self.arguments(call, signature, is_later)?;
        let further = arguments.split_off(signature.parameters.len());
        self.scenario.calls_test |= call.effects.calls_test;
        let has_own_text =
            self.scenario.inputs[inputs..].iter().any(|it| it.form.size_for(0).is_some());
        let action = Action::Call {
            function: call.function.clone(),
            arguments,
            further: signature.is_variadic.then_some(further),
            has_preconditions: is_later && !has_own_text && signature.purpose != Purpose::CleanUp,
        };
        let result = &signature.result;
        Some((action, callees::class(result).map(|class| (class, callees::declaration(result)))))
    }

    /// The value of an `operand` in memory.
    fn stored_value(&mut self, operand: &Operand) -> Option<Value> {
        let class = match operand.source {
            Source::Constant => Class::Unsigned,
            Source::Result(it) if self.facts.log.records[it].target.is_none() => Class::Unsigned,
            _ => Class::Pointer,
        };
        self.value(operand, class)
    }

    /// The value of an `operand` of a `class`, whose guards are then needed.
    fn value(&mut self, Operand { bits, source, .. }: &Operand, class: Class) -> Option<Value> {
        let (base, origin) = match *source {
            Source::Constant => (Base::Zero, 0),
            Source::Result(_) if matches!(class, Class::Float | Class::Double) => (Base::Zero, 0),
            Source::Result(position) => {
                let step = *self.steps.get(&position)?;
                let result = self.scenario.steps[step].result.as_ref()?;
                if class == Class::Pointer && *bits == 0
                    || matches!(result.class, Class::Float | Class::Double)
                {
                    (Base::Zero, 0)
                } else {
                    if step >= self.scenario.set_up && self.is_varied {
                        self.needed.extend(&self.scenario.steps[step].guards);
                        self.needed.insert(Guard { step, is_exact: false });
                    }
                    (Base::Result(step), self.facts.log.records[position].value)
                }
            }
            Source::Object(id) => self.place_in(id, *bits)?,
            Source::Function(ref symbol, is_test) => {
                self.scenario.calls_test |= is_test;
                (Base::Function(symbol.clone()), *bits)
            }
            Source::Variable(ref name, start) => (Base::Variable(name.clone()), start),
            Source::Output => (Base::Output, *bits),
            Source::Unknown => return None,
        };
        Some(Value { base, offset: bits.wrapping_sub(origin) as i64, class, is_cast: false })
    }

    /// Adds a step that has no result, and needs only the guards of its own operands.
    fn push_unguarded(&mut self, make: impl FnOnce(&mut Self) -> Option<Action>) -> Option<()> {
        let others = std::mem::take(&mut self.needed);
        let action = make(self)?;
        let guards = self.needed.iter().copied().collect();
        self.needed.extend(others);
        self.scenario.steps.push(Step { action, result: None, guards });
        Some(())
    }
}

/// Whether a constant for the parameter at a `position` may suit only the state that the original input has led to.
fn depends_on_state(signature: &Signature, position: usize) -> bool {
    matches!(
        signature.parameters[position].meaning,
        Meaning::Size | Meaning::Position { is_checked: false }
    )
}
