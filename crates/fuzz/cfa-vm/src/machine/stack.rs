// SPDX-License-Identifier: Apache-2.0
//! The fewest bytes that the compiled program would have on its stack, and the failure if they do not fit.

use std::collections::BTreeMap;

use cfa::{Fault, Span};
use cfa_stack::describe_bytes;
use itertools::Itertools;

use super::Machine;
use crate::failure::{FailureKind, Resource, Stop};
use crate::instruction::{Pc, Register};

/// The most distinct calls that an overflow lists. One of them should have the check of its recursion.
const MAX_CALLERS: usize = 64;
/// Where `concrete_threads.c` keeps the size of the stack in the attributes of a thread.
const SIZE_IN_ATTRIBUTES: u64 = 8;

impl Machine {
    /// The number of activations and local objects of the current thread.
    pub fn stack_depth(&self) -> usize {
        self.state.frames.len() + self.state.locals.len()
    }

    /// The greatest [depth](Self::stack_depth) so far, and the instruction that has reached it. It is only known
    /// if the stack is checked.
    pub fn deepest(&self) -> (usize, Option<Pc>) {
        self.state.deepest
    }

    /// Notes that the program has changed the limit of its stack, so that no overflow is certain any more.
    pub fn forget_stack_size(&mut self) {
        self.state.has_changed_stack_size = true;
    }

    /// Counts the frame of the activation that has just started.
    #[inline(always)]
    pub(crate) fn count_frame(&mut self) -> Result<(), Stop> {
        let Some(stack) = &self.code.executable.observed.stack else { return Ok(()) };
        let (own, callers) = self.state.frames.split_last_mut().expect("a function is active");
        let is_tail =
            own.call.is_some_and(|call| stack.frames.is_tail_call_at(self.code.node(call)));
        let kept = callers.last().map_or(0, |caller| {
            let reused = if is_tail { stack.frames.of(caller.function).least } else { 0 };
            caller.stack_bytes.saturating_sub(reused)
        });
        own.stack_bytes = kept + stack.frames.of(own.function).least;
        self.check_stack(stack.size, 0)
    }

    /// Counts an object of `size` bytes that the current instruction is about to create, unless its frame includes
    /// it. Returns the bytes that were counted.
    pub(crate) fn count_local(&mut self, size: u64) -> Result<u64, Stop> {
        let Some(stack) = &self.code.executable.observed.stack else { return Ok(0) };
        if !stack.frames.allocates_at(self.code.node(self.pc())) {
            return Ok(0);
        }
        let own = self.state.frames.last_mut().expect("a function is active");
        own.stack_bytes = own.stack_bytes.saturating_add(size);
        self.check_stack(stack.size, size).map(|()| size)
    }

    /// The size of the stack that the active model of `pthread_create` has been asked for.
    pub(crate) fn requested_stack_size(&mut self) -> Result<Option<u64>, Stop> {
        let (frame, executable) = (*self.frame(), &self.code.executable);
        let Some(usual) = executable.observed.stack.as_ref().map(|stack| stack.size) else {
            return Ok(None);
        };
        let attributes = self.registers[frame.first_register + Register::of_parameter(1).index()];
        if executable.module.model_name(frame.function) != Some("pthread_create") || attributes == 0
        {
            return Ok(None);
        }
        let bytes = self.memory.read(attributes + SIZE_IN_ATTRIBUTES, 8)?;
        let size = u64::from_le_bytes(bytes.try_into().expect("eight bytes are read"));
        // The attributes start with the size of Linux, which may stand for that of the process.
        Ok(Some(if size == cfa_stack::LINUX_SIZE { size.max(usual) } else { size }))
    }

    /// Fails if the stack is too full. It includes the bytes that the current instruction has `requested`.
    #[inline(always)]
    fn check_stack(&mut self, size_of_process: u64, requested: u64) -> Result<(), Stop> {
        if self.stack_depth() > self.state.deepest.0 {
            self.state.deepest = (self.stack_depth(), self.state.pc);
        }
        let size = self.state.threads.stack_size().unwrap_or(size_of_process);
        if self.frame().stack_bytes > size { Err(self.overflow(size, requested)) } else { Ok(()) }
    }

    /// Ends the execution at the operation that has taken most of a stack of `size` bytes.
    #[cold]
    fn overflow(&mut self, size: u64, requested: u64) -> Stop {
        if self.state.has_changed_stack_size {
            return Stop::Exhausted(Resource::Stack);
        }
        let (span, Share { bytes, count, innermost }) = self.greatest_share(size, requested);
        let calls = self.state.frames[..=innermost].iter().rev().filter_map(|frame| frame.call);
        let calls =
            calls.filter(|&call| self.code.is_in_program(call)).map(|it| self.code.span(it));
        let callers = calls.unique().filter(|&call| call != span).take(MAX_CALLERS).collect();
        let subject = match count {
            1 => "this takes".to_owned(),
            _ => format!("{count} of these are active, and take"),
        };
        let detail =
            format!("{subject} at least {bytes} bytes of a stack of {}", describe_bytes(size));
        if self.record_alarms().is_ok() {
            let kind = FailureKind::Fault(Fault::StackOverflow);
            let failure = self.record(kind, false, detail, Vec::new());
            (failure.span, failure.callers) = (span, callers);
        }
        Stop::Failed
    }

    /// The call, the allocation or the declaration of the program that takes most of a stack of `size` bytes.
    fn greatest_share(&self, size: u64, requested: u64) -> (Span, Share) {
        let (code, active) = (&self.code, &self.state.frames);
        let frames = &code.executable.observed.stack.as_ref().expect("it is checked").frames;
        let mut shares = BTreeMap::<Span, Share>::new();
        let mut add = |span, bytes: u64, innermost| {
            let share = shares.entry(span).or_default();
            *share = Share {
                bytes: share.bytes.saturating_add(bytes),
                count: share.count + 1,
                innermost,
            };
        };
        for (position, frame) in active.iter().enumerate() {
            let (own, function) = (frames.of(frame.function), frame.function.index());
            let call =
                frame.call.map_or(code.executable.module.funcs[function].span, |it| code.span(it));
            add(own.largest.filter(|_| own.least >= size / 8).unwrap_or(call), own.least, position);
            let end = active.get(position + 1).map_or(self.state.locals.len(), |it| it.first_local);
            for local in
                self.state.locals[frame.first_local..end].iter().filter(|it| it.counted > 0)
            {
                add(code.span(local.created_at), local.counted, position);
            }
        }
        if requested > 0 {
            add(code.span(self.pc()), requested, active.len() - 1);
        }
        shares.into_iter().max_by_key(|(_, share)| share.bytes).expect("a function is active")
    }
}

/// What one operation of the program has put on the stack.
#[derive(Default)]
struct Share {
    bytes: u64,
    count: usize,
    /// The position of the innermost frame to which it has added.
    innermost: usize,
}
