// SPDX-License-Identifier: Apache-2.0
//! Finds a loop in which the whole state of an execution repeats, so that it never ends.
//!
//! The state is saved at the head of a loop after 64, 128, 256 and so on iterations (Brent, 1980). If
//! an enclosing loop goes round, the watched one has ended, and the enclosing one is watched instead.

use std::any::Any;
use std::cmp::Reverse;

use cfa::Fault;

use super::{Alarm, Observer, Occasion};
use crate::instruction::Pc;
use crate::machine::{BYTES_PER_INSTRUCTION, Library, Machine};

/// The iterations of all loops after which the first state is saved.
const FIRST_ITERATIONS: u64 = 64;
/// How often memory may be copied until the number of iterations has doubled.
const MAX_IMAGES: u32 = 12;

/// The state at the head of a loop.
struct Saved {
    /// The head, and the serial number of its activation.
    place: (Pc, u64),
    /// The depth of calls and the size of the loop. It is less for an enclosing loop.
    nesting: (usize, Reverse<u32>),
    registers: Vec<u64>,
    globals: Vec<u64>,
    library: Vec<u64>,
    memory: Vec<u8>,
}

/// The observer for the check `termination`.
#[derive(Default)]
pub(super) struct Repetition {
    iterations: u64,
    images_left: u32,
    saved: Option<Saved>,
}

impl Observer for Repetition {
    fn sees_instructions(&self) -> bool {
        false
    }

    fn inspect(&mut self, machine: &Machine, library: &dyn Library, occasion: Occasion) -> u64 {
        match occasion {
            Occasion::Iteration { edges } => return self.iterate(machine, library, edges),
            Occasion::Poll => self.images_left = 0,
            Occasion::LeakCheck { .. } => {}
        }
        0
    }

    fn roll_back(&mut self, _checkpoint: &dyn Any) {
        *self = Self::default();
    }
}

impl Repetition {
    /// Saves or compares the state at the head of a loop with so many `edges`. Returns the work.
    fn iterate(&mut self, machine: &Machine, library: &dyn Library, edges: u32) -> u64 {
        self.iterations += 1;
        if self.iterations >= FIRST_ITERATIONS && self.iterations.is_power_of_two() {
            (self.saved, self.images_left) = (None, MAX_IMAGES);
        }
        // Another thread may end the loop, or the process.
        if self.images_left == 0 || machine.has_other_threads() {
            return 0;
        }
        let (frame, pc, globals) = (machine.frame(), machine.pc(), &machine.state.globals);
        let (place, nesting) = ((pc, frame.serial), (machine.state.frames.len(), Reverse(edges)));
        // The registers of the callers cannot change while the activation lasts.
        let registers = &machine.registers[frame.first_register..frame.end_of_registers];
        self.saved.take_if(|saved| nesting < saved.nesting);
        let differs =
            |it: &Saved| it.place != place || it.registers != registers || it.globals != *globals;
        if self.saved.as_ref().is_some_and(differs) {
            return 0;
        }
        self.images_left -= 1;
        let Some(library) = library.state() else { return 0 };
        if self.saved.as_ref().is_some_and(|saved| saved.library != library) {
            return 0;
        }
        let memory = machine.memory.image();
        let work = memory.len() as u64 / BYTES_PER_INSTRUCTION;
        match &self.saved {
            Some(saved) if saved.memory == memory => {
                let detail = "the state of the program repeats, so this loop never ends".into();
                machine.memory.raise(Alarm {
                    pc,
                    fault: Fault::NonTermination,
                    detail,
                    related: Vec::new(),
                });
            }
            Some(_) => {}
            None => {
                let (registers, globals) = (registers.to_vec(), globals.clone());
                self.saved = Some(Saved { place, nesting, registers, globals, library, memory });
            }
        }
        work
    }
}
