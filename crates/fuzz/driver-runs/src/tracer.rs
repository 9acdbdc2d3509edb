// SPDX-License-Identifier: Apache-2.0
//! Records the calls of a driver, and what each does with the blocks of the heap.

use std::sync::Arc;

use c_harness::execution::{Appendix, Block, ObservedCall, Trace};
use cfa_vm::{Address, Code, Instruction, Kind, Memory, MemoryEvent, Observer, Place, Step};
use rustc_hash::FxHashMap;

pub(crate) struct Tracer {
    code: Arc<Code>,
    driver: Arc<Appendix>,
    pub(crate) trace: Trace,
    /// The position of each live block in the trace, by its address.
    blocks: FxHashMap<Address, usize>,
    /// While a call of the driver is running, the depth of its caller.
    caller_depth: Option<usize>,
}

impl Tracer {
    pub(crate) fn new(code: Arc<Code>, driver: Arc<Appendix>) -> Self {
        Self {
            code,
            driver,
            trace: Trace::default(),
            blocks: FxHashMap::default(),
            caller_depth: None,
        }
    }

    /// The position of the call that is running.
    fn current_call(&self) -> Option<usize> {
        self.caller_depth.map(|_| self.trace.calls.len() - 1)
    }

    /// Records an access to `size` bytes at `address`, in the object of `pointer`.
    fn access(&mut self, memory: &Memory, pointer: Address, address: Address, size: u64) {
        let Some(call) = self.current_call().filter(|_| size > 0) else { return };
        self.trace.calls[call].effort += size;
        if let Some((start, _, Kind::Heap)) = memory.origin(pointer)
            && let Some(&block) = self.blocks.get(&start)
        {
            let block = &mut self.trace.blocks[block];
            block.extent = block.extent.max(address.saturating_add(size).saturating_sub(start));
            block.last_use = Some(call);
        }
    }

    fn access_place(&mut self, step: &Step<'_>, place: Place, size: u64) {
        self.access(step.memory, step.pointer(place), step.address(place), size);
    }
}

impl Observer for Tracer {
    fn step(&mut self, step: &Step<'_>) {
        let Some(call) = self.current_call() else {
            if let Instruction::Call { .. } = step.instruction
                && let Some(line) = self.driver.line_at(self.code.span(step.pc))
                && self.driver.is_call(line)
            {
                self.trace.calls.push(ObservedCall {
                    line,
                    result: None,
                    result_block: None,
                    effort: 0,
                });
                self.caller_depth = Some(step.depth);
            }
            return;
        };
        self.trace.calls[call].effort += 1;
        match *step.instruction {
            Instruction::Load8 { place, .. } | Instruction::Store8 { place, .. } => {
                self.access_place(step, place, 1)
            }
            Instruction::Load16 { place, .. } | Instruction::Store16 { place, .. } => {
                self.access_place(step, place, 2)
            }
            Instruction::Load32 { place, .. } | Instruction::Store32 { place, .. } => {
                self.access_place(step, place, 4)
            }
            Instruction::Load64 { place, .. } | Instruction::Store64 { place, .. } => {
                self.access_place(step, place, 8)
            }
            Instruction::Return { value } if Some(step.depth - 1) == self.caller_depth => {
                self.trace.calls[call].result = Some(step.value(value) as i64);
                self.trace.calls[call].result_block = self.blocks.get(&step.value(value)).copied();
                self.caller_depth = None;
            }
            _ => {}
        }
    }

    fn memory_event(&mut self, memory: &Memory, event: MemoryEvent) {
        match event {
            MemoryEvent::Read { address, size }
            | MemoryEvent::Scan { address, size }
            | MemoryEvent::Write { address, size } => self.access(memory, address, address, size),
            MemoryEvent::Copy { to, from, size } => {
                self.access(memory, to, to, size);
                self.access(memory, from, from, size);
            }
            MemoryEvent::Create { address, size, .. } => {
                if let Some((_, _, Kind::Heap)) = memory.origin(address) {
                    let site = memory.site().filter(|_| self.caller_depth.is_none());
                    let line = site.and_then(|pc| self.driver.line_at(self.code.span(pc)));
                    let next_call = self.trace.calls.len();
                    self.blocks.insert(address, self.trace.blocks.len());
                    self.trace.blocks.push(Block {
                        line,
                        size,
                        next_call,
                        extent: 0,
                        last_use: None,
                        freed_in: None,
                    });
                }
            }
            MemoryEvent::Release { address, .. } => {
                if let Some(block) = self.blocks.remove(&address) {
                    self.trace.blocks[block].freed_in = self.current_call();
                }
            }
        }
    }
}
