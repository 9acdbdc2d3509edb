// SPDX-License-Identifier: Apache-2.0
//! Several processes in one machine. One of them runs, and the others are put aside as *images*.
//!
//! All processes of a run share its work, its time, its coverage and its failures. The library
//! decides which of them runs.

use std::any::Any;
use std::mem::swap;

use super::{Frame, Local, Machine};
use crate::failure::Stop;
use crate::instruction::Pc;
use crate::memory::MemoryImage;
use crate::threads::Threads;

/// The work of copying a process and of a change of processes, in instructions, apart from memory.
const PROCESS_WORK: u64 = 1000;

cfa::entity!(
    /** A place in which a machine keeps a process that is not running. */
    ImageId,
    "image"
);

/// A process that is not running.
pub(super) struct Image {
    globals: Vec<u64>,
    frames: Vec<Frame>,
    locals: Vec<Local>,
    registers: Vec<u64>,
    pc: Option<Pc>,
    threads: Threads,
    nesting: usize,
    memory: MemoryImage,
    observers: Vec<Box<dyn Any>>,
}

impl Machine {
    fn used_registers(&self) -> Vec<u64> {
        let used = self.state.frames.last().map_or(0, |frame| frame.end_of_registers);
        self.registers[..used].to_vec()
    }

    /// Copies the running process with its current thread. When the copy is [resumed](Self::resume),
    /// it repeats the current call of the library. A checkpoint makes all images invalid.
    ///
    /// # Errors
    /// If memory is exhausted.
    pub fn fork(&mut self) -> Result<ImageId, Stop> {
        self.charge(PROCESS_WORK);
        let image = Image {
            globals: self.state.globals.clone(),
            frames: self.state.frames.clone(),
            locals: self.state.locals.clone(),
            registers: self.used_registers(),
            pc: self.state.pc,
            threads: self.state.threads.of_child(),
            nesting: 0,
            memory: self.memory.fork(self.images.iter().flatten().map(|it| &it.memory))?,
            observers: self.memory.observers.iter().map(|it| it.borrow().fork()).collect(),
        };
        self.images.push(Some(image));
        Ok(ImageId::new(self.images.len() - 1))
    }

    /// Exchanges the running process with the one that is kept at `place`.
    pub fn exchange_process(&mut self, place: ImageId) {
        self.charge(PROCESS_WORK);
        let (registers, time) = (self.used_registers(), self.time());
        let image = self.images[place.index()].as_mut().expect("the image is not discarded");
        self.registers[..image.registers.len()].copy_from_slice(&image.registers);
        image.registers = registers;
        swap(&mut self.state.globals, &mut image.globals);
        swap(&mut self.state.frames, &mut image.frames);
        swap(&mut self.state.locals, &mut image.locals);
        swap(&mut self.state.pc, &mut image.pc);
        swap(&mut self.state.threads, &mut image.threads);
        swap(&mut self.nesting, &mut image.nesting);
        self.memory.exchange(&mut image.memory);
        self.memory.site = self.state.pc;
        for (observer, other) in self.memory.observers.iter().zip(&mut image.observers) {
            observer.borrow_mut().exchange_process(other.as_mut());
        }
        self.pass_time(time - self.time());
    }

    /// Frees the process that is kept at `place`.
    pub fn discard_process(&mut self, place: ImageId) {
        self.images[place.index()] = None;
    }
}
