// SPDX-License-Identifier: Apache-2.0
//! The objects through which the calls of a test depend on each other.

use c_harness::signature::{Meaning, Purpose};
use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::log::{Call, Log, ObjectId, Operand, Operation, Position, Source};

/// A state that the library keeps between calls, with all that is reached through it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Handle {
    /// What the record at a position has returned.
    Result(Position),
    /// An object of the test that the library writes.
    Object(ObjectId),
    /// The library's variables.
    Global,
}

/// The handles of one record.
#[derive(Default)]
pub(super) struct Involvement {
    /// Those on which it depends.
    pub(super) taken: Vec<Handle>,
    /// Those that it may change.
    pub(super) changed: Vec<Handle>,
    /// The one to which its result belongs.
    pub(super) result: Option<Handle>,
    pub(super) is_clean_up: bool,
}

pub(super) struct Handles {
    /// By the position of the record.
    pub(super) of: Vec<Involvement>,
    /// The records that take or change each handle, in ascending order.
    users: FxHashMap<Handle, Vec<Position>>,
}

impl Handles {
    pub(super) fn new(log: &Log) -> Self {
        let mut this = Self { of: Vec::new(), users: FxHashMap::default() };
        for (position, record) in log.records.iter().enumerate() {
            let mut own = match &record.operation {
                Operation::Call(call) => this.of_call(log, call, record.operands()),
                Operation::Load { from, .. } => Involvement {
                    taken: Vec::from_iter(this.of_operand(log, from)),
                    ..Involvement::default()
                },
                Operation::Store { to, value, .. } => {
                    let changed = this.of_operand(log, to).unwrap_or(Handle::Global);
                    let taken =
                        [changed].into_iter().chain(this.of_operand(log, value)).dedup().collect();
                    Involvement { taken, changed: vec![changed], ..Involvement::default() }
                }
            };
            let is_new = record.call().is_some_and(|it| it.effects.makes_result);
            let inherited = own.taken.first().copied().filter(|_| !is_new);
            own.result = record.target.map(|_| inherited.unwrap_or(Handle::Result(position)));
            for &handle in own.taken.iter().chain(&own.changed).unique() {
                this.users.entry(handle).or_default().push(position);
            }
            this.of.push(own);
        }
        this
    }

    fn of_operand(&self, log: &Log, operand: &Operand) -> Option<Handle> {
        match operand.source {
            Source::Result(position) => self.of[position].result,
            Source::Object(id) => {
                log.objects[id].is_written_by_library.then_some(Handle::Object(id))
            }
            _ => None,
        }
    }

    fn of_call(&self, log: &Log, call: &Call, operands: Vec<&Operand>) -> Involvement {
        let parameters = call.signature.as_ref().map_or(&[][..], |it| &it.parameters);
        let writes_library = call.effects.writes_library || call.is_of_c_library;
        let mut own = Involvement {
            is_clean_up: call.signature.as_ref().is_some_and(|it| it.purpose == Purpose::CleanUp),
            ..Involvement::default()
        };
        for (position, operand) in operands.into_iter().enumerate() {
            let Some(handle) = self.of_operand(log, operand) else { continue };
            let (parameter, used) = (parameters.get(position), call.use_of(operand));
            let target = parameter.and_then(|it| it.ty.target());
            let is_constant = target.is_some_and(|it| it.qualifiers.constant);
            let is_buffer = parameter.is_some_and(|it| matches!(it.meaning, Meaning::Bytes { .. }));
            // A buffer is an input or an output, unless the library goes on with what it has left there.
            let is_taken = used.filter(|_| is_buffer).is_none_or(|it| {
                !is_constant && it.view.has_bytes_of_library && it.is_read_first == Some(true)
            });
            let is_changed =
                used.is_some_and(|it| it.is_written) || is_taken && writes_library && !is_constant;
            own.taken.extend((is_taken && !own.taken.contains(&handle)).then_some(handle));
            own.changed.extend((is_changed && !own.changed.contains(&handle)).then_some(handle));
        }
        let returns_pointer = call.signature.as_ref().is_some_and(|it| it.result.is_pointer());
        if own.taken.is_empty() && call.effects.touches_variables {
            own.taken.extend((!call.effects.makes_result).then_some(Handle::Global));
            own.changed.extend(
                (call.effects.writes_library && !returns_pointer).then_some(Handle::Global),
            );
        }
        own
    }

    /// The records that take or change a `handle`, before a `position` and after it.
    pub(super) fn users(&self, handle: Handle, position: Position) -> (&[Position], &[Position]) {
        let all = self.users.get(&handle).map_or(&[][..], Vec::as_slice);
        (
            &all[..all.partition_point(|&it| it < position)],
            &all[all.partition_point(|&it| it <= position)..],
        )
    }
}
