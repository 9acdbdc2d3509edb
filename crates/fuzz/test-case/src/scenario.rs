// SPDX-License-Identifier: Apache-2.0
//! The calls that a unit test makes of its library, without the test's own code.

mod source;

use serde::{Deserialize, Serialize};

use crate::{Bytes, Input, Symbol};

pub use self::source::string_literal;

/// A sequence of calls, which a test case makes in place of `main`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Scenario {
    /// A digest of the test's code. The sizes and offsets below hold only for that code.
    pub test: u64,
    /// The position of the translation unit that makes the first varied call.
    pub unit: usize,
    /// Whether the library calls functions of the test.
    pub calls_test: bool,
    /// The directives by which C gets the declarations for the calls.
    pub preamble: String,
    /// The arguments that are varied.
    pub inputs: Vec<Input>,
    /// The other memory that the test provides. It starts with zeros.
    pub objects: Vec<TestObject>,
    /// What is done.
    pub steps: Vec<Step>,
    /// The number of leading steps that only set up a state, and so must behave as in the test.
    pub set_up: usize,
    /// The inputs and the objects that the library frees.
    pub given_away: Vec<Base>,
}

/// A variable or a buffer of a test.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TestObject {
    /// The name of the first parameter that points to it.
    pub name: String,
    /// Its size in bytes.
    pub size: u64,
    /// Whether the library is told that size. If not, an overflow is the fault of the test.
    pub is_measured: bool,
    /// Whether the library may write bytes to it.
    pub is_buffer: bool,
}

/// One step of a [`Scenario`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Step {
    /// What the step does.
    pub action: Action,
    /// The value that it yields, if any.
    pub result: Option<Yield>,
    /// The step is skipped unless all of these hold. They are in ascending order.
    pub guards: Vec<Guard>,
}

/// The result of a [`Step`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Yield {
    /// Its kind.
    pub class: Class,
    /// A declaration of a variable for it, with `@` for the name.
    pub declaration: String,
    /// Its value in the test; 1 for any pointer but null.
    pub original: i64,
}

/// The condition that an earlier step has run, and that its result is like that in the test.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Guard {
    /// The position of that step.
    pub step: usize,
    /// Whether the values must be equal. Otherwise their signs must.
    pub is_exact: bool,
}

/// What a [`Step`] does.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Action {
    /// Calls a function of the library, or of the C library.
    Call {
        /// The callee.
        function: Symbol,
        /// The arguments for its parameters.
        arguments: Vec<Value>,
        /// The further arguments of a variadic function.
        further: Option<Vec<Value>>,
        /// Whether a failed assertion in its callees may only show that the state does not suit the call.
        has_preconditions: bool,
    },
    /// Reads a number or a pointer.
    Load {
        /// The address.
        from: Value,
        /// The number of bytes.
        size: usize,
    },
    /// Writes a number or a pointer.
    Store {
        /// The address.
        to: Value,
        /// The number of bytes.
        size: usize,
        /// What is written.
        value: Value,
    },
    /// Writes constant bytes.
    Write {
        /// The address.
        to: Value,
        /// What is written.
        bytes: Bytes,
    },
    /// Stands for a step that has been removed.
    Nothing,
}

/// The sum of a base and an offset.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Value {
    /// What the value depends on.
    pub base: Base,
    /// What is added. A pointer moves by bytes, and a floating-point constant has its bits here.
    pub offset: i64,
    /// The kind of the value.
    pub class: Class,
    /// Whether C needs a cast for the pointer.
    pub is_cast: bool,
}

/// What a [`Value`] depends on.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Base {
    /// Nothing.
    Zero,
    /// The input at a position: a number, or the address of its bytes.
    Input(usize),
    /// The address after the bytes of an input.
    End(usize),
    /// The number of the bytes of an input.
    Length(usize),
    /// The address of the object at a position.
    Object(usize),
    /// The result of the step at a position.
    Result(usize),
    /// The address of a function.
    Function(Symbol),
    /// The address of a variable of the library.
    Variable(String),
    /// Standard output.
    Output,
}

/// The kinds of values that C passes or spells in different ways.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Class {
    /// A signed integer. A variable argument has the width of `int`.
    Int,
    /// A signed integer of 64 bits.
    Long,
    /// An unsigned integer.
    Unsigned,
    /// A pointer.
    Pointer,
    /// A `float`.
    Float,
    /// A `double`.
    Double,
}

impl Class {
    /// The classes of variable arguments, in the order of their tags, which start at 1.
    pub const VARIADIC: [Self; 4] = [Self::Int, Self::Long, Self::Pointer, Self::Double];
}

impl Yield {
    /// Whether `value` is like the result in the test: equal to it, or unless `is_exact`, of the same sign.
    pub fn is_like(&self, value: u64, is_exact: bool) -> bool {
        match self.class {
            Class::Float | Class::Double => true,
            Class::Pointer => (value != 0) == (self.original != 0),
            _ if is_exact => value as i64 == self.original,
            _ => (value as i64).signum() == self.original.signum(),
        }
    }
}

impl Step {
    /// The values that the step uses.
    pub fn values(&self) -> Vec<&Value> {
        match &self.action {
            Action::Call { arguments, further, .. } => {
                arguments.iter().chain(further.iter().flatten()).collect()
            }
            Action::Load { from: at, .. } | Action::Write { to: at, .. } => vec![at],
            Action::Store { to, value, .. } => vec![to, value],
            Action::Nothing => Vec::new(),
        }
    }

    /// The function that the step calls.
    pub fn callee(&self) -> Option<&str> {
        let Action::Call { function, .. } = &self.action else { return None };
        Some(&function.name)
    }

    /// Whether the step depends on the result of the one at a `position`.
    fn needs(&self, position: usize) -> bool {
        self.guards.iter().any(|guard| guard.step == position)
            || self.values().iter().any(|value| value.base == Base::Result(position))
    }
}

impl Scenario {
    /// The inputs that each call is the first to get, with the name of its function. Those of a store belong to the
    /// call after it.
    pub fn varied_calls(&self) -> Vec<(&str, Vec<usize>)> {
        let (mut calls, mut seen, mut inputs) = (Vec::new(), Vec::new(), Vec::new());
        for step in &self.steps {
            for value in step.values() {
                if let Base::Input(input) = value.base
                    && !seen.contains(&input)
                {
                    seen.push(input);
                    inputs.push(input);
                }
            }
            if let Some(name) = step.callee().filter(|_| !inputs.is_empty()) {
                calls.push((name, std::mem::take(&mut inputs)));
            }
        }
        calls
    }

    /// The scenario without the step at a `position`, if that only yields a result on which no other depends, or is
    /// the last. Any other step may be needed for the later calls to be valid.
    pub fn without_step(&self, position: usize) -> Option<Self> {
        let (step, later) = self.steps.get(position..)?.split_first()?;
        let is_last = later.iter().all(|it| it.action == Action::Nothing);
        let is_idle = step.result.is_some() && !later.iter().any(|it| it.needs(position));
        (position >= self.set_up && step.action != Action::Nothing && (is_last || is_idle)).then(
            || {
                let mut shorter = self.clone();
                shorter.steps[position] =
                    Step { action: Action::Nothing, result: None, guards: Vec::new() };
                shorter
            },
        )
    }
}
