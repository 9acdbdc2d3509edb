// SPDX-License-Identifier: Apache-2.0
//! Calls that fail because the test case says so, here and in a real build.

use cfa_vm::LibraryFunction;
use test_case::{Arrival, FailingCall, TestCase};

use crate::call::{Call, Errno, Outcome};
use crate::library::{Definition, definition};
use crate::observations::CallSite;
use crate::streams::ERROR_INDICATOR;

/// Whether the library function `symbol` is an allocator, in the sense that its injected failure is
/// `ENOMEM`.
pub fn is_allocation(symbol: &str) -> bool {
    definition(symbol)
        .is_some_and(|definition| definition.injected_error == Some(Errno(libc::ENOMEM)))
}

impl Call<'_> {
    /// Returns an error if the test case injects a failure into this call.
    #[inline]
    pub(crate) fn inject_failure(
        &mut self,
        function: LibraryFunction,
        definition: &Definition,
    ) -> Outcome<()> {
        let Some(errno) = definition.injected_error else { return Ok(()) };
        if !self.libc.observations.is_detailed && self.libc.case.failure.is_none() {
            return Ok(());
        }
        // The functions whose stream is the fourth argument transfer nothing if a factor is 0.
        if definition.failing_stream == Some(3) && (self.argument(1) == 0 || self.argument(2) == 0)
        {
            return Ok(());
        }
        // Such a call learns of a refusal only after it has returned.
        if definition.names == "connect" && self.libc.defers_connection(self.int(0)) {
            return Ok(());
        }
        let code = self.machine.code();
        let (name, occurrence) =
            (&code.imports()[function.index()], self.libc.occurrences[function.index()]);
        let observations = &mut self.libc.observations;
        if observations.is_detailed {
            let mut site = CallSite::default();
            for (span, pc) in site.0.iter_mut().zip(self.machine.call_stack()) {
                *span = code.span(pc);
            }
            if observations.call_sites.insert(site) {
                observations
                    .fallible_calls
                    .push((site, FailingCall { function: name.clone(), occurrence }));
            }
        }
        let is_named =
            |failure: &FailingCall| failure.occurrence == occurrence && failure.function == *name;
        if !self.libc.case.failure.as_ref().is_some_and(is_named) {
            return Ok(());
        }
        observations.failed_call = self.machine.span();
        if let Some(position) = definition.failing_stream {
            self.set_indicator(self.argument(position), ERROR_INDICATOR)?;
        }
        Err(errno.into())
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
    fn of_call(FailingCall { function, occurrence }: &FailingCall) -> Option<Self> {
        let definition = definition(function)?;
        let (Errno(errno), result) = (definition.injected_error?, definition.result_on_error);
        let indicator = definition.failing_stream.map_or(String::new(), |position| {
            format!("  *(int *)a{position} |= 0x20; /* the error indicator of a FILE */\n")
        });
        let linker_flag = format!("-Wl,--wrap={function}");
        let source = format!(
            "/* Lets call number {occurrence} of {function} fail. Link it with the program and {linker_flag},\n   \
             and compile the program with -O0 -fno-builtin. */\n\
             #include <errno.h>\n\n\
             long __real_{function}(long, ...);\n\n\
             long __wrap_{function}(long a0, long a1, long a2, long a3, long a4, long a5) {{\n  \
             static unsigned calls;\n  \
             if (++calls != {occurrence}) return __real_{function}(a0, a1, a2, a3, a4, a5);\n\
             {indicator}  errno = {errno};\n  \
             return {result};\n\
             }}\n"
        );
        Some(Self { source, linker_flag })
    }
}
