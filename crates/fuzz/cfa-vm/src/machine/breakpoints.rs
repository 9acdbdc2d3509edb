// SPDX-License-Identifier: Apache-2.0
//! Pauses an execution before an instruction that a test accepts.

use super::Machine;
use crate::failure::Stop;
use crate::instruction::Register;
use crate::observer::Step;

/// The breakpoint of a machine, which works once.
#[derive(Default)]
pub(crate) enum Breakpoint {
    #[default]
    None,
    Set(Box<dyn FnMut(&Step<'_>) -> bool>),
    /// The next instruction has been accepted.
    Hit,
    /// The execution has paused there.
    Reached,
}

impl Breakpoint {
    /// Whether the interpreter must halt before an instruction.
    #[inline(always)]
    pub(crate) fn halts(&mut self, step: &Step<'_>) -> bool {
        let Self::Set(accepts) = self else { return false };
        let halts = accepts(step);
        if halts {
            *self = Self::Hit;
        }
        halts
    }
}

impl Machine {
    /// Lets the next execution end with [`Stop::Paused`] before the first instruction that `accepts` returns true
    /// for. If the execution [may not pause](Self::may_pause) there, it goes on without the breakpoint.
    pub fn break_at(&mut self, accepts: impl FnMut(&Step<'_>) -> bool + 'static) {
        self.breakpoint = Breakpoint::Set(Box::new(accepts));
    }

    /// Removes the breakpoint. Returns whether an execution has paused there.
    pub fn remove_breakpoint(&mut self) -> bool {
        matches!(std::mem::take(&mut self.breakpoint), Breakpoint::Reached)
    }

    /// Gives the first parameters of the paused activation the values that `make` returns. They must have 64 bits.
    /// As before the call, what `make` does to memory belongs to no instruction.
    ///
    /// # Errors
    /// Those of `make`.
    pub fn replace_parameters<const N: usize>(
        &mut self,
        make: impl FnOnce(&mut Self) -> Result<[u64; N], Stop>,
    ) -> Result<(), Stop> {
        self.memory.site = None;
        let values = make(self)?;
        let first = self.frame().first_register + Register::of_parameter(0).index();
        self.registers[first..][..N].copy_from_slice(&values);
        Ok(())
    }

    /// Lets the paused activation return 0 at once, unless the library has called it.
    pub fn return_early(&mut self) {
        if let Some(call) = self.frame().call
            && self.state.frames.len() > self.state.threads.floor() + 1
        {
            self.pop_frame();
            self.state.pc = Some(self.finish_call(&std::sync::Arc::clone(&self.code), call, 0));
        }
    }

    /// Fails with [`Stop::Paused`] if the interpreter has halted at the breakpoint.
    pub(crate) fn pause_at_breakpoint(&mut self) -> Result<(), Stop> {
        if matches!(self.breakpoint, Breakpoint::Hit) {
            self.breakpoint = Breakpoint::None;
            if self.may_pause() {
                self.breakpoint = Breakpoint::Reached;
                return Err(Stop::Paused);
            }
        }
        Ok(())
    }
}
