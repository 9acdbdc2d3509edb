// SPDX-License-Identifier: Apache-2.0
//! Starting and restarting a program. A restart skips the initialisation of static objects.

use cfa::EdgeId;

use super::Interpreter;
use crate::backoff::Backoff;
use crate::code::Instr;
use crate::memory::{Memory, OutOfMemory};
use crate::{End, NoInputs};

/// The state after the input-independent initialisation with which every run begins. A reset
/// restores this state instead of repeating the initialisation.
pub(super) struct Start {
    pc: usize,
    registers: Vec<u64>,
    memory: Memory,
    end: Option<End>,
}

impl Interpreter {
    /// Restarts the program.
    pub fn reset(&mut self) {
        let start = self.start.take().unwrap_or_else(|| self.initialise());
        self.pc = start.pc;
        self.registers[..start.registers.len()].copy_from_slice(&start.registers);
        self.memory.restore(&start.memory);
        self.end.clone_from(&start.end);
        self.start = Some(start);
        self.calls.clear();
        self.saved.clear();
        self.steps.clear();
        self.step_count = 0;
        self.jumps = 0;
        self.watch = None;
        self.backoff = Backoff::new();
    }

    /// Sets the registers and creates the global objects in an empty memory.
    pub(super) fn load_program(&mut self) {
        let initial = &self.code.registers.initial;
        self.registers[..initial.len()].copy_from_slice(initial);
        for &(addr, size) in &self.code.global_objects {
            if let Err(OutOfMemory) = self.memory.storage_live(addr, size) {
                self.end = Some(End::Exhausted(EdgeId::new(0), "memory"));
            }
        }
        for (start, table) in &self.code.tables {
            for (addr, &byte) in (*start..).zip(&table.bytes) {
                self.memory.define(addr, byte);
            }
        }
    }

    /// Runs from the entry for as long as instructions only write registers and memory.
    fn initialise(&mut self) -> Start {
        self.memory = Memory::new(self.code.heap_start, self.code.pointer_bits, self.max_bytes);
        (self.pc, self.end) = (0, None);
        self.load_program();
        while matches!(
            self.code.instrs[self.pc],
            Instr::Copy(..)
                | Instr::Store(..)
                | Instr::Zero(..)
                | Instr::ShadowStore(..)
                | Instr::ShadowZero(..)
                | Instr::StorageLive(_)
                | Instr::Seal
        ) && self.single_step(&mut NoInputs)
        {}
        Start {
            pc: self.pc,
            registers: self.registers[..self.code.registers.initial.len()].to_vec(),
            memory: self.memory.snapshot(),
            end: self.end.clone(),
        }
    }
}
