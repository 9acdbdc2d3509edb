// SPDX-License-Identifier: Apache-2.0
//! Pauses an execution at the start and at the end of one call. Unlike a breakpoint, that does not slow it down.

use cfa::FuncId;

use super::Machine;
use crate::failure::Stop;
use crate::instruction::{Pc, Register, Width};

/// The call at which an execution is to pause.
#[derive(Clone, Copy, Default)]
pub(crate) struct WatchedCall {
    /// The callee, until the call starts.
    pub(crate) function: Option<FuncId>,
    /// The number of its calls that are still to pass.
    skipped: u32,
    /// While the call is active, the number of activations up to its own.
    pub(crate) depth: usize,
}

impl Machine {
    /// Lets the execution end with [`Stop::Paused`] at the start of a call of `function`, after `skipped` others,
    /// and again once that call has returned. Calls by the library do not count. If the execution
    /// [may not pause](Self::may_pause) there or has threads, it goes on.
    pub fn watch_call(&mut self, function: FuncId, skipped: u32) {
        self.state.watched = WatchedCall { function: Some(function), skipped, depth: 0 };
    }

    /// The values of the [real parameters](cfa::Module::real_params) of the innermost activation.
    pub fn parameters(&self) -> &[u64] {
        let frame = self.frame();
        let module = &self.code.executable.module;
        let count = module.real_params(&module.funcs[frame.function.index()]);
        &self.registers[frame.first_register + Register::of_parameter(0).index()..][..count]
    }

    /// Lets the pointers that the innermost activation has got reach their whole objects.
    pub fn forget_member_bounds(&mut self) {
        let all = self.code.executable.module.funcs[self.frame().function.index()].params.len();
        (self.parameters().len()..all).for_each(|position| self.set_parameter(position, 0));
    }

    /// Gives a parameter of the innermost activation a `value`, which is converted to its type.
    pub fn set_parameter(&mut self, position: usize, value: u64) {
        let (frame, module) = (*self.frame(), &self.code.executable.module);
        let parameter = module.funcs[frame.function.index()].params[position];
        self.registers[frame.first_register + Register::of_parameter(position).index()] =
            Width::of(module.vars[parameter.index()].ty).wrap(value);
    }

    /// Counts a call of the watched function, which starts at `entry`.
    #[cold]
    pub(crate) fn enter_watched(&mut self, entry: Pc) -> Result<(), Stop> {
        if let Some(skipped) = self.state.watched.skipped.checked_sub(1) {
            self.state.watched.skipped = skipped;
            return Ok(());
        }
        self.state.watched.function = None;
        if !self.may_pause() || self.has_started_threads() {
            return Ok(());
        }
        self.state.watched.depth = self.state.frames.len();
        (self.state.pc, self.memory.site) = (Some(entry), None);
        Err(Stop::Paused)
    }

    /// Ends the watched call, whose caller goes on at `next`.
    #[cold]
    pub(crate) fn leave_watched(&mut self, next: Pc) -> Result<(), Stop> {
        self.state.watched.depth = 0;
        if !self.may_pause() || self.has_started_threads() {
            return Ok(());
        }
        self.state.pc = Some(next);
        Err(Stop::Paused)
    }
}
