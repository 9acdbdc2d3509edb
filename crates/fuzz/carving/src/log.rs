// SPDX-License-Identifier: Apache-2.0
//! What a unit test has done with its library in one run.

use std::ops::Range;
use std::rc::Rc;

use c_harness::signature::Signature;
use cfa_vm::Address;
use test_case::{Class, Symbol};

/// The position of a record in the [`Log`].
pub(crate) type Position = usize;
/// The position of an object of the test in the [`Log`].
pub(crate) type ObjectId = usize;

#[derive(Default)]
pub(crate) struct Log {
    pub(crate) records: Vec<Record>,
    pub(crate) objects: Vec<Object>,
}

/// An object that the library has not made.
pub(crate) struct Object {
    pub(crate) address: Address,
    pub(crate) size: u64,
    pub(crate) is_written_by_library: bool,
    pub(crate) is_freed_by_library: bool,
}

/// An operation of the test that concerns the library.
pub(crate) struct Record {
    pub(crate) operation: Operation,
    /// Its result.
    pub(crate) value: u64,
    /// The start of the live object to which the result points, if any.
    pub(crate) target: Option<Address>,
}

pub(crate) enum Operation {
    Call(Box<Call>),
    /// The test reads what the library has written. `tells_kind` if it seems to be a kind or a status.
    Load {
        from: Operand,
        size: usize,
        class: Class,
        tells_kind: bool,
    },
    /// The test writes to an object of the library.
    Store {
        to: Operand,
        size: usize,
        value: Operand,
    },
}

pub(crate) struct Call {
    pub(crate) function: Symbol,
    /// `None` if the call cannot be repeated.
    pub(crate) signature: Option<Rc<Signature>>,
    pub(crate) is_of_c_library: bool,
    /// The position of the caller's translation unit.
    pub(crate) unit: usize,
    /// The arguments, followed by the further ones of a variadic function.
    pub(crate) arguments: Vec<Operand>,
    pub(crate) further_classes: Vec<Class>,
    /// The objects of the test that the arguments reach.
    pub(crate) uses: Vec<Use>,
    pub(crate) effects: Effects,
}

/// What a call has done apart from its [uses](Call::uses).
#[derive(Default)]
pub(crate) struct Effects {
    /// Whether it has changed memory of the library that has existed before.
    pub(crate) writes_library: bool,
    /// Whether it has accessed a variable of the library.
    pub(crate) touches_variables: bool,
    pub(crate) allocates: bool,
    pub(crate) reads_file: bool,
    pub(crate) calls_test: bool,
    /// Whether it has executed an instruction that no earlier call has.
    pub(crate) is_new: bool,
    pub(crate) reaches_change: bool,
    /// Whether its result points to an object that it has made.
    pub(crate) makes_result: bool,
}

/// An object of the test as a call has got it, and what the call has done with it.
pub(crate) struct Use {
    pub(crate) view: Rc<View>,
    /// Whether the first access was a read; `None` if there was none.
    pub(crate) is_read_first: Option<bool>,
    pub(crate) is_written: bool,
    /// The address after the last byte that was read.
    pub(crate) read_end: Address,
    /// Whether the library has used it as the name of a file or the like.
    pub(crate) is_name: bool,
}

/// The contents of an object of the test at some time.
pub(crate) struct View {
    pub(crate) object: ObjectId,
    pub(crate) address: Address,
    /// Its bytes, which may lack zeros at the end.
    pub(crate) bytes: Vec<u8>,
    /// The ranges that the test has written last, each with the number of records before that, plus one.
    pub(crate) written: Vec<(Range<usize>, u32)>,
    /// The values among them that are no plain numbers.
    pub(crate) slots: Vec<Slot>,
    /// Whether the library has written any byte last.
    pub(crate) has_bytes_of_library: bool,
}

pub(crate) struct Slot {
    pub(crate) range: Range<usize>,
    pub(crate) value: Operand,
}

/// A value, and where it comes from.
#[derive(Clone)]
pub(crate) struct Operand {
    pub(crate) bits: u64,
    pub(crate) source: Source,
    /// Whether it depends on results of the library in a way that `source` does not tell.
    pub(crate) is_derived: bool,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Source {
    /// It is a number.
    Constant,
    /// It is the result of a record, perhaps with a constant added.
    Result(Position),
    /// It points into an object of the test.
    Object(ObjectId),
    /// It points to a function, which belongs to the test if the flag is set.
    Function(Symbol, bool),
    /// It points into the library's variable with this name and address.
    Variable(String, Address),
    /// It is a standard stream.
    Output,
    /// It is another pointer.
    Unknown,
}

impl Record {
    pub(crate) fn call(&self) -> Option<&Call> {
        let Operation::Call(call) = &self.operation else { return None };
        Some(call)
    }

    /// Its operands, with the values in the objects that a call gets.
    pub(crate) fn operands(&self) -> Vec<&Operand> {
        match &self.operation {
            Operation::Call(call) => {
                let slots = call.uses.iter().flat_map(|it| &it.view.slots);
                call.arguments.iter().chain(slots.map(|slot| &slot.value)).collect()
            }
            Operation::Load { from, .. } => vec![from],
            Operation::Store { to, value, .. } => vec![to, value],
        }
    }
}

impl Call {
    /// The use of the object to which an `operand` points.
    pub(crate) fn use_of(&self, operand: &Operand) -> Option<&Use> {
        self.uses.iter().find(|it| operand.source == Source::Object(it.view.object))
    }
}

impl View {
    /// The bytes from an `address` to the end of the object, which has `size` bytes.
    pub(crate) fn rest(&self, address: Address, size: u64) -> Vec<u8> {
        let start = (address - self.address) as usize;
        let mut rest = self.bytes.get(start..).unwrap_or_default().to_vec();
        rest.resize(size as usize - start, 0);
        rest
    }

    /// The number of `size` bytes at an `offset`.
    pub(crate) fn number(&self, offset: usize, size: usize) -> Option<u64> {
        Some(test_case::number(self.bytes.get(offset..offset + size)?) as u64)
    }
}
