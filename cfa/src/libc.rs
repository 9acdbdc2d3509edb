// SPDX-License-Identifier: Apache-2.0
//! The interface of the libc models: canonical function names and environment choices.

/// A kind of nondeterministic choice in a library model. The choice is an input of the program,
/// whose [`crate::HavocOrigin::Nondet`] names [`Choice::function`]. The value 0 is the ordinary
/// case.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Choice {
    /// Whether an allocation fails.
    AllocationFailure,
    /// Whether `fopen` fails.
    OpenFailure,
    /// Whether an output function fails.
    OutputFailure,
    /// How much an output function writes before it fails.
    PartialOutput,
    /// A property of the time zone.
    TimeZone,
    /// Which non-zero value the implementation returns where C allows several.
    Implementation,
    /// Whether the environment has the variable `POSIXLY_CORRECT`.
    PosixlyCorrect,
    /// Where a string of the library ends. The program can observe that only through unmodelled
    /// values, so a counterexample holds for every choice and does not show it.
    StringLength,
    /// Whether a thread cannot be created.
    ThreadFailure,
    /// Whether the wait for a condition ends without a signal.
    SpuriousWakeUp,
    /// Whether a wait ends by its deadline.
    Timeout,
    /// Which of the waiting threads a signal wakes. A schedule shows that by itself.
    WokenThread,
}

impl Choice {
    /// The intrinsic function by which a model makes the choice.
    pub fn function(self) -> &'static str {
        match self {
            Self::AllocationFailure => "__choose_allocation_failure",
            Self::OpenFailure => "__choose_open_failure",
            Self::OutputFailure => "__choose_output_failure",
            Self::PartialOutput => "__choose_partial_output",
            Self::TimeZone => "__choose_time_zone",
            Self::Implementation => "__choose_implementation",
            Self::PosixlyCorrect => "__choose_posixly_correct",
            Self::StringLength => "__choose_string_length",
            Self::ThreadFailure => "__choose_thread_failure",
            Self::SpuriousWakeUp => "__choose_spurious_wake_up",
            Self::Timeout => "__choose_timeout",
            Self::WokenThread => "__choose_woken_thread",
        }
    }

    /// The inverse of [`Choice::function`].
    pub fn of(function: &str) -> Option<Self> {
        let all = [
            Self::AllocationFailure,
            Self::OpenFailure,
            Self::OutputFailure,
            Self::PartialOutput,
            Self::TimeZone,
            Self::Implementation,
            Self::PosixlyCorrect,
            Self::StringLength,
            Self::ThreadFailure,
            Self::SpuriousWakeUp,
            Self::Timeout,
            Self::WokenThread,
        ];
        all.into_iter().find(|choice| choice.function() == function)
    }

    /// Whether the choice decides if an allocation, the opening of a file or an output fails. The
    /// failure to create a thread is not included.
    pub fn is_fault(self) -> bool {
        matches!(self, Self::AllocationFailure | Self::OpenFailure | Self::OutputFailure)
    }

    /// What a chosen value means, as a clause for the user.
    pub fn describe(self, value: i128) -> String {
        let outcome = if value == 0 { "succeeds" } else { "fails" };
        match self {
            Self::AllocationFailure => format!("the allocation {outcome}"),
            Self::OpenFailure => format!("opening the file {outcome}"),
            Self::OutputFailure => format!("the output {outcome}"),
            Self::ThreadFailure => format!("creating the thread {outcome}"),
            Self::SpuriousWakeUp if value == 0 => "the thread waits for a signal".to_owned(),
            Self::SpuriousWakeUp => "the thread wakes up without a signal".to_owned(),
            Self::Timeout if value == 0 => "the wait ends in time".to_owned(),
            Self::Timeout => "the wait times out".to_owned(),
            Self::WokenThread => "the signal wakes a thread that has not waited first".to_owned(),
            Self::PartialOutput => format!("at most {value} items are written"),
            Self::StringLength => format!("a string has at most {value} characters"),
            Self::TimeZone if value == 0 => "the time zone agrees with UTC".to_owned(),
            Self::TimeZone => "the time zone may differ from UTC".to_owned(),
            Self::Implementation => {
                "the implementation chooses which non-zero value this call returns".to_owned()
            }
            Self::PosixlyCorrect if value == 0 => "POSIXLY_CORRECT is not set".to_owned(),
            Self::PosixlyCorrect => "POSIXLY_CORRECT is set".to_owned(),
        }
    }
}

/// The prefixes that glibc's headers add for particular C standards.
pub const VERSIONS: [&str; 2] = ["__isoc99_", "__isoc23_"];

/// The canonical name of a library function: `memcpy` for `__builtin_memcpy`, `scanf` for
/// `__isoc99_scanf`.
pub fn plain_name(name: &str) -> &str {
    let prefixes = VERSIONS.iter().chain(&["__builtin_"]);
    prefixes.into_iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name)
}
