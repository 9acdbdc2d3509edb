// SPDX-License-Identifier: Apache-2.0
//! Calls that fail because the test case says so, here and in a real build.
//!
//! A call transfers too few bytes, or is interrupted, only where Linux can do that without help from
//! the program:
//!
//! | Outcome | Where |
//! |---|---|
//! | a short read | on a connection or a pipe whose other end is outside the program |
//! | a short write | on a regular file, which may meet a limit; on such a connection, if the call does not wait |
//! | `EINTR` | in a call that must wait before it has had an effect, by a signal whose handler does not restart it |

use cfa_vm::LibraryFunction;
use test_case::{Arrival, FailingCall, Mishap, TestCase};

use crate::call::{Call, Errno, Outcome, error};
use crate::descriptors::flags;
use crate::file_system::{Device, NodeKind};
use crate::kernel::waiting::OnSignal;
use crate::library::{Definition, definition};
use crate::observations::CallSite;
use crate::streams::ERROR_INDICATOR;

/// The position of the number of bytes among the arguments of a [`Transfer`].
pub(crate) const SIZE_POSITION: usize = 2;

/// What a function does with the descriptor, the buffer and the size that it gets first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transfer {
    Read,
    Write,
    /// These have the flags `MSG_*` next.
    Receive,
    Send,
}

/// Whether the library function `symbol` is an allocator, in the sense that its injected failure is
/// `ENOMEM`.
pub fn is_allocation(symbol: &str) -> bool {
    definition(symbol)
        .is_some_and(|definition| definition.injected_error == Some(Errno(libc::ENOMEM)))
}

impl Call<'_> {
    /// Returns an error if the test case injects a failure into this call, and otherwise whether the
    /// call is to transfer only one byte.
    #[inline]
    pub(crate) fn inject_failure(
        &mut self,
        function: LibraryFunction,
        definition: &Definition,
    ) -> Outcome<bool> {
        if !self.libc.observations.is_detailed && self.libc.case.failure.is_none() {
            return Ok(false);
        }
        let is_interruptible = definition.is_interruptible && self.fails_as_a_whole(definition);
        self.libc.interruptible = is_interruptible.then_some(function);
        let Some(errno) = definition.injected_error else { return Ok(false) };
        // The functions whose stream is the fourth argument transfer nothing if a factor is 0.
        if definition.failing_stream == Some(3) && (self.argument(1) == 0 || self.argument(2) == 0)
        {
            return Ok(false);
        }
        // Such a call learns of a refusal only after it has returned.
        if definition.names == "connect" && self.libc.defers_connection(self.int(0)) {
            return Ok(false);
        }
        if self.suffers(function, Mishap::Error) {
            if let Some(position) = definition.failing_stream {
                self.set_indicator(self.argument(position), ERROR_INDICATOR)?;
            }
            if definition.names == "fork" {
                crate::kernel::processes::fail_to_fork(self)?;
            }
            return Err(errno.into());
        }
        let may_be_short = definition.transfer.is_some_and(|it| self.may_be_short(it));
        Ok(may_be_short && self.suffers(function, Mishap::ShortCount))
    }

    /// Notes that this call of `function` could have a `mishap`, and returns whether it has.
    fn suffers(&mut self, function: LibraryFunction, mishap: Mishap) -> bool {
        let code = self.machine.code();
        let (name, occurrence) =
            (&code.imports()[function.index()], self.libc.occurrences[function.index()]);
        let observations = &mut self.libc.observations;
        if observations.is_detailed {
            let mut site = CallSite(Default::default(), mishap);
            for (span, pc) in site.0.iter_mut().zip(self.machine.call_stack()) {
                *span = code.span(pc);
            }
            if observations.call_sites.insert(site) {
                let call = FailingCall { function: name.clone(), occurrence, mishap };
                observations.fallible_calls.push((site, call));
            }
        }
        let is_due = self.libc.case.failure.as_ref().is_some_and(|it| {
            (it.occurrence, it.mishap) == (occurrence, mishap) && it.function == *name
        });
        if is_due {
            observations.failed_call = self.machine.span();
        }
        is_due
    }

    /// The flags `MSG_*` of this call.
    fn options_of(&self, transfer: Transfer) -> i32 {
        if matches!(transfer, Transfer::Receive | Transfer::Send) { self.int(3) } else { 0 }
    }

    fn may_be_short(&mut self, transfer: Transfer) -> bool {
        let (descriptor, options) = (self.int(0), self.options_of(transfer));
        let Ok(file) = self.libc.descriptors.file(descriptor) else { return false };
        let waits = file.flags & flags::NON_BLOCKING == 0 && options & libc::MSG_DONTWAIT == 0;
        let node = file.node;
        self.argument(SIZE_POSITION) > 1
            && match (transfer, self.libc.files.kind(node)) {
                (Transfer::Read | Transfer::Receive, _) => {
                    options & libc::MSG_WAITALL == 0 && self.libc.has_outside_writer(descriptor)
                }
                (Transfer::Write, NodeKind::File | NodeKind::Device(Device::Output)) => true,
                (Transfer::Write | Transfer::Send, _) => {
                    !waits && self.libc.leads_outside(descriptor)
                }
            }
    }

    /// Whether this call has had no effect when it first waits, so that a signal would let it fail.
    fn fails_as_a_whole(&self, definition: &Definition) -> bool {
        match (definition.transfer, definition.failing_stream) {
            (Some(Transfer::Write | Transfer::Send), _) => {
                self.argument(SIZE_POSITION) <= libc::PIPE_BUF as u64
            }
            (Some(transfer), _) => self.options_of(transfer) & libc::MSG_WAITALL == 0,
            (None, Some(position)) => self.libc.streams.is_empty(self.argument(position)),
            (None, None) => true,
        }
    }

    /// Fails with `EINTR` if the test case lets a signal arrive as this call begins to wait.
    pub(crate) fn inject_interruption(&mut self, on_signal: OnSignal) -> Outcome<()> {
        let Some(function) = self.libc.interruptible.take() else { return Ok(()) };
        if on_signal == OnSignal::Continue || self.libc.task.is_pinned {
            return Ok(());
        }
        let mut signals = self.interrupting_signals(on_signal == OnSignal::Fail);
        signals.retain(|&signal| self.suffers(function, Mishap::Interruption(signal)));
        let Some(&signal) = signals.first() else { return Ok(()) };
        let attempt = std::mem::take(&mut self.libc.task.attempt);
        crate::signals::raise(self, signal)?;
        self.libc.task.attempt = attempt;
        error(libc::EINTR)
    }
}

/// A C wrapper and a linker flag that reproduce an injected library failure, such as of the third
/// `malloc`, or the arrival of a signal, in a native build for x86-64 with glibc.
pub struct FailureShim {
    /// A C file that is linked with the program.
    pub source: String,
    /// The option of the compiler driver that redirects the program's calls to the shim.
    pub linker_flag: String,
}

impl FailureShim {
    /// The shim that a test case needs, if any.
    pub fn of(case: &TestCase) -> Option<Self> {
        match &case.schedule.arrival {
            Some(arrival) => Some(Self::of_signal(arrival)),
            None => Self::of_call(case.failure.as_ref()?),
        }
    }

    fn of_signal(Arrival { signal, function, occurrence }: &Arrival) -> Self {
        let linker_flag = format!("-Wl,--wrap={function}");
        let source = include_str!("signal-shim.c")
            .replace("WAITS", if &**function == Arrival::WAIT { "1" } else { "0" })
            .replace("FUNCTION", function)
            .replace("OCCURRENCE", &occurrence.to_string())
            .replace("SIGNAL", &signal.to_string());
        Self { source, linker_flag }
    }

    /// The shim for a call; `None` if the function cannot fail.
    fn of_call(FailingCall { function, occurrence, mishap }: &FailingCall) -> Option<Self> {
        let definition = definition(function)?;
        let failure = |Errno(errno)| {
            let indicator = definition.failing_stream.map_or(String::new(), |position| {
                format!("  *(int *)a{position} |= 0x20; /* the error indicator of a FILE */\n")
            });
            format!("{indicator}  errno = {errno};\n  return {};\n", definition.result_on_error)
        };
        let (verb, effect) = match mishap {
            Mishap::Error => ("fail", failure(definition.injected_error?)),
            Mishap::ShortCount => (
                "transfer one byte",
                format!("  return __real_{function}(a0, a1, 1L, a3, a4, a5);\n"),
            ),
            Mishap::Interruption(signal) => {
                ("fail with EINTR", format!("  raise({signal});\n{}", failure(Errno(libc::EINTR))))
            }
        };
        let linker_flag = format!("-Wl,--wrap={function}");
        let source = format!(
            "/* Lets call number {occurrence} of {function} {verb}. Link it with the program and {linker_flag},\n   \
             and compile the program with -O0 -fno-builtin. */\n\
             #include <errno.h>\n\
             #include <signal.h>\n\n\
             long __real_{function}(long, ...);\n\n\
             long __wrap_{function}(long a0, long a1, long a2, long a3, long a4, long a5) {{\n  \
             static unsigned calls;\n  \
             if (++calls != {occurrence}) return __real_{function}(a0, a1, a2, a3, a4, a5);\n\
             {effect}\
             }}\n"
        );
        Some(Self { source, linker_flag })
    }
}
