// SPDX-License-Identifier: Apache-2.0
//! The objects of the test: who has written each byte, and what the pointers in them lead to.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa_vm::{Address, Kind, Memory};
use itertools::Itertools;

use super::{Flow, Recorder, object_of};
use crate::callees;
use crate::log::{Object, ObjectId, Operand, Slot, Source, View};

/// The stamp of a byte that nobody has written, of one from a static initialiser, and of one that the library has written.
const UNWRITTEN: u32 = 0;
const INITIAL: u32 = 1;
const BY_LIBRARY: u32 = u32::MAX;
/// The size of the largest object that is followed.
const MAX_SIZE: u64 = 1 << 20;
/// The bytes that are looked at in the time of an instruction.
const BYTES_PER_INSTRUCTION: u64 = 2;

/// A live object of the test.
#[derive(Clone)]
pub(super) struct Tracked {
    /// Its position in the log, once a record concerns it.
    id: Option<ObjectId>,
    /// For each leading byte, who has written it last: the test after so many records, plus one, or else the library.
    stamps: Vec<u32>,
    /// The stamp of the other bytes.
    default: u32,
    /// The values that depend on the library, by their offsets, each with its size.
    flows: BTreeMap<usize, (usize, Flow)>,
    /// Its contents, unless they have changed since they were looked at.
    view: Option<Rc<View>>,
}

impl Tracked {
    fn write(&mut self, offset: usize, size: usize, stamp: u32) {
        if self.stamps.len() < offset + size {
            self.stamps.resize(offset + size, self.default);
        }
        self.stamps[offset..offset + size].fill(stamp);
        if !self.flows.is_empty() {
            self.flows
                .retain(|&start, &mut (own, _)| start + own <= offset || start >= offset + size);
        }
        self.view = None;
    }

    pub(super) fn is_of_library(&self, offset: usize) -> bool {
        self.stamps.get(offset) == Some(&BY_LIBRARY)
    }

    pub(super) fn flow(&self, offset: usize) -> Flow {
        self.flows.get(&offset).map_or(Flow::Fixed, |&(_, flow)| flow)
    }
}

impl Recorder {
    /// The name of an object, if it is a variable of the library.
    pub(super) fn variable_name(&self, kind: Kind) -> Option<&str> {
        let Kind::Static(object) = kind else { return None };
        let object = &self.code.executable().module.objects[object.index()];
        let is_of_library = self.interface.unit_test.as_ref()?.variables.contains(&*object.name);
        (is_of_library && object.role == cfa::Role::Ordinary).then_some(&object.name)
    }

    /// The start of the object of the test that has an `address`, which is followed from now on.
    pub(super) fn track(&mut self, memory: &Memory, address: Address) -> Option<Address> {
        let (start, size, kind) = object_of(memory, address)?;
        if !self.state.tracked.contains_key(&start) {
            let is_foreign =
                self.state.made.contains_key(&start) || self.variable_name(kind).is_some();
            if is_foreign || size > MAX_SIZE || kind == Kind::STREAM {
                return None;
            }
            let default =
                if matches!(kind, Kind::Stack(_) | Kind::Heap) { UNWRITTEN } else { INITIAL };
            let (stamps, flows) = Default::default();
            self.state
                .tracked
                .insert(start, Tracked { id: None, stamps, default, flows, view: None });
        }
        Some(start)
    }

    /// The position in the log of the followed object at `start`.
    fn id(&mut self, memory: &Memory, start: Address) -> ObjectId {
        let tracked = self.state.tracked.get_mut(&start).expect("it is followed");
        *tracked.id.get_or_insert_with(|| {
            self.log.objects.push(Object {
                address: start,
                size: memory.extent(start).map_or(0, |(_, size, _)| size),
                is_written_by_library: false,
                is_freed_by_library: false,
            });
            self.log.objects.len() - 1
        })
    }

    pub(super) fn write_by_test(
        &mut self,
        memory: &Memory,
        address: Address,
        size: u64,
        flow: Flow,
    ) {
        let stamp = self.log.records.len() as u32 + 1;
        if let Some(start) = self.track(memory, address).filter(|_| size <= MAX_SIZE)
            && let Some(tracked) = self.state.tracked.get_mut(&start)
        {
            let offset = (address - start) as usize;
            tracked.write(offset, size as usize, stamp);
            tracked.flows.extend((flow != Flow::Fixed).then_some((offset, (size as usize, flow))));
        }
    }

    pub(super) fn copy_by_test(&mut self, memory: &Memory, to: Address, from: Address, size: u64) {
        let source = object_of(memory, from)
            .and_then(|(start, ..)| Some((start, self.state.tracked.get(&start)?)));
        let flows = Vec::from_iter(source.into_iter().flat_map(|(start, tracked)| {
            let first = (from - start) as usize;
            tracked
                .flows
                .range(first..first + size as usize)
                .map(move |(at, &it)| ((at - first) as u64, it))
        }));
        self.write_by_test(memory, to, size, Flow::Fixed);
        for (offset, (size, flow)) in flows {
            self.write_by_test(memory, to + offset, size as u64, flow);
        }
    }

    /// Notes that the library writes to the object at `start`. Returns whether that belongs to the test.
    pub(super) fn write_by_library(&mut self, start: Address, address: Address, size: u64) -> bool {
        let Some(tracked) = self.state.tracked.get_mut(&start) else { return false };
        if size <= MAX_SIZE {
            tracked.write((address - start) as usize, size as usize, BY_LIBRARY);
        }
        tracked.id.inspect(|&id| self.log.objects[id].is_written_by_library = true);
        true
    }

    pub(super) fn release(&mut self, memory: &Memory, address: Address) {
        let (state, position) = (&mut self.state, self.log.records.len());
        let (tracked, maker) = (state.tracked.remove(&address), state.made.remove(&address));
        state.known.remove(&address);
        if let (Some(active), Some((_, _, Kind::Heap))) = (&mut self.active, memory.extent(address))
        {
            active.call.effects.writes_library |= maker != Some(position);
            tracked
                .and_then(|it| it.id)
                .inspect(|&id| self.log.objects[id].is_freed_by_library = true);
        }
    }

    /// Where the value with these `bits` and this `flow` comes from. Unless it `may_point`, it is a number.
    pub(super) fn operand(
        &mut self,
        memory: &Memory,
        bits: u64,
        flow: Flow,
        may_point: bool,
    ) -> Operand {
        let object = object_of(memory, bits).filter(|_| may_point);
        let result = match flow {
            Flow::Result(position) => Some(position as usize),
            Flow::Fixed | Flow::Derived => None,
        };
        let result = result.filter(|&it| self.log.records[it].target == object.map(|it| it.0));
        let is_derived = flow != Flow::Fixed && result.is_none();
        let Some((start, _, kind)) = object else {
            let is_dangling = may_point && memory.origin(bits).is_some();
            let source = if is_dangling {
                Source::Unknown
            } else {
                result.map_or(Source::Constant, Source::Result)
            };
            return Operand { bits, source, is_derived };
        };
        let executable = self.code.executable();
        let function =
            if let Kind::Static(object) = kind { executable.functions.get(&object) } else { None };
        let is_own = bits == start && self.state.tracked.contains_key(&start);
        let source = if let Some(&function) = function {
            let is_test = self.is_test[function.index()]
                && executable.module.funcs[function.index()].body.is_some();
            Source::Function(callees::symbol(&executable.module, function), is_test)
        } else if let Some(position) = result.filter(|_| !is_own) {
            Source::Result(position)
        } else if let Some(name) = self.variable_name(kind) {
            Source::Variable(name.into(), start)
        } else if self.state.made.contains_key(&start) {
            self.state.known.get(&start).map_or(Source::Unknown, |&it| Source::Result(it))
        } else if kind == Kind::STREAM {
            Source::Output
        } else {
            self.track(memory, bits)
                .map_or(Source::Unknown, |start| Source::Object(self.id(memory, start)))
        };
        Operand { bits, source, is_derived: is_derived && !is_own }
    }

    /// The contents of the followed object with an `id`; `None` if its lifetime has ended.
    pub(super) fn view(&mut self, memory: &Memory, id: ObjectId) -> Option<Rc<View>> {
        let Object { address, size, .. } = self.log.objects[id];
        let tracked = self.state.tracked.get(&address).filter(|it| it.id == Some(id))?;
        if let Some(view) = &tracked.view {
            return Some(Rc::clone(view));
        }
        let stored = memory.stored(address);
        let bytes = stored[..stored.len().min(size as usize)].to_vec();
        let stamps =
            (0..bytes.len()).map(|at| tracked.stamps.get(at).copied().unwrap_or(tracked.default));
        let (mut written, mut start, mut has_bytes_of_library) = (Vec::new(), 0, false);
        for (count, stamp) in stamps.dedup_with_count() {
            has_bytes_of_library |= stamp == BY_LIBRARY;
            written.extend(
                (stamp != UNWRITTEN && stamp != BY_LIBRARY)
                    .then_some((start..start + count, stamp)),
            );
            start += count;
        }
        let mut candidates = tracked.flows.clone();
        for at in written
            .iter()
            .flat_map(|(range, _)| (range.start.next_multiple_of(8)..range.end).step_by(8))
        {
            let word = bytes.get(at..at + 8).map_or(0, test_case::number);
            if memory.origin(word as u64).is_some() {
                candidates.entry(at).or_insert((8, Flow::Fixed));
            }
        }
        let mut slots = Vec::new();
        for (at, (size, flow)) in candidates {
            let bits = bytes.get(at..at + size).map_or(0, test_case::number) as u64;
            slots.push(Slot {
                range: at..at + size,
                value: self.operand(memory, bits, flow, size == 8),
            });
        }
        self.kept_bytes += bytes.len() + size_of::<Slot>() * slots.len();
        self.work += bytes.len() as u64 / BYTES_PER_INSTRUCTION;
        let view =
            Rc::new(View { object: id, address, bytes, written, slots, has_bytes_of_library });
        self.state.tracked.get_mut(&address)?.view = Some(Rc::clone(&view));
        Some(view)
    }
}
