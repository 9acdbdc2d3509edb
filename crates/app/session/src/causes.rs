// SPDX-License-Identifier: Apache-2.0
//! The causes under which open checks are grouped, each with the next step for the user.

use cfa::{Construct, Fault};
use cpa_core::{CheckKind, Reason, Stop};
use report::checks::Cause;
use verifier::AlarmCause;

use crate::patience::stall;

macro_rules! causes {
    ($($constant:ident: $name:literal, $title:literal, $next_step:literal;)*) => {
        #[allow(non_camel_case_types, clippy::upper_case_acronyms)]
        enum Rank { $($constant),* }

        $(static $constant: Cause = Cause {
            rank: Rank::$constant as u8,
            name: $name,
            title: $title,
            next_step: $next_step,
            is_evidence: Rank::$constant as u8 <= Rank::SMALL_EXCESS as u8,
        };)*

        static ALL: &[&Cause] = &[$(&$constant),*];
    };
}

// Evidence of a bug comes first. Otherwise a cause that tends to entail others comes before them.
causes! {
    QUESTION: "question", "a check fails on a call that the library may forbid",
        "answer the questions: add one of the two lines of each to the named file, and verify again.";
    POSSIBLE_VIOLATION: "possible-violation", "an execution fails if unmodelled values are as it needs them",
        "decide whether the real functions can behave so. --confirm runs the program with them, \
         and gives FALSE if the check fails there.";
    INEVITABLE: "fails-if-reached", "a check fails whenever it is reached",
        "treat it as a bug, unless no execution gets there. --unwind N searches the short \
         executions for one that does.";
    SMALL_EXCESS: "small-excess", "an access is bounded, but may end a few bytes after its object",
        "look for a size, capacity or bound that is off by one.";
    UNDEFINED_FUNCTION: "undefined-function", "a called function has no definition or model",
        "add the file that defines it, or describe it with --specifications FILE, for which \
         --list-open prints a draft if it takes a pointer. --replace-function OLD=NEW puts a stub in its place.";
    UNSUPPORTED: "unsupported", "an operation cannot be checked",
        "review it by hand, or replace its function by a stub with --replace-function OLD=NEW.";
    SHORT_FILE: "short-file", "a mapped file may end before its mapping, where an access raises SIGBUS",
        "map no more than the size that fstat or lseek has given for the descriptor, or that \
         ftruncate has set.";
    ORDER: "order", "the result of an expression may depend on its order of evaluation",
        "give each call or change its own statement.";
    INVALID_CALLEE: "invalid-callee", "a function pointer may be invalid",
        "check that the pointer is always set to a function of its type, and that the file which \
         defines that function is given.";
    UNWINDING: "unwinding", "a loop may exceed its unwinding bound",
        "raise the bound with --unwind or --unwindset, or omit both.";
    UNKNOWN_OBJECT: "unknown-object", "the object of a pointer is not known",
        "find where the pointer comes from; --list-open shows its origin. If a function without a \
         body returns it, define that function. A harness can allocate its object with \
         cpa_nondet_buffer (see --print-header).";
    SEVERAL_OBJECTS: "several-objects", "a pointer may refer to several objects",
        "verify the function for one caller at a time, each with a harness named by --function.";
    VARIANT: "variant", "a union may hold a pointer to another structure",
        "check that the code tests the tag of the union first, and that each store to the union \
         sets that tag.";
    LIFETIME: "lifetime", "an object may be freed or out of scope",
        "review the paths that release the object; setting the pointer to NULL there often \
         settles it. --no-malloc-may-fail leaves out the clean-up after failed allocations.";
    NULL: "null", "a pointer may be null or uninitialised",
        "test the pointer, or initialise it in the harness. If allocations cannot fail, pass \
         --no-malloc-may-fail.";
    RANGE: "range", "an index, offset or operand is not bounded tightly enough",
        "compare the range with what the code relies on. Test the bound in the code, or assert it \
         where it is established, which leaves one line to review. --unwind N searches \
         the short executions for a counterexample.";
    UNINITIALISED: "uninitialised", "a value may not have been written",
        "review the paths from the declaration or allocation to the use. An initialiser, or calloc \
         in place of malloc, settles it.";
    LEAK: "leak", "an object on the heap may be lost",
        "review the paths from the allocation that --list-open names. If allocations cannot fail, \
         pass --no-malloc-may-fail.";
    ALIGNMENT: "alignment", "an address may not be aligned for its type",
        "review the cast that yields the pointer. memcpy reads and writes at any address.";
    REACHABLE: "reachable", "an assertion or error call is not excluded",
        "verify its function alone with --function NAME, or assert the precondition that it \
         relies on in its callers.";
    STACK: "stack", "a recursion, an array or a frame is not shown to fit on the stack",
        "limit the depth by a counter that the recursion tests, or test the size of the array. \
         If the stack is larger than assumed, state that with --stack-size.";
    NO_RANKING: "no-ranking", "a loop or recursion is not shown to end",
        "look for an iteration that makes no progress, or a counter that may wrap around. With \
         --checks default,termination, a proof may rely on the other checks. A clause \
         __CPROVER_decreases states a ranking function.";
    WAITS_FOR_INPUT: "waits-for-input", "a loop waits for input, and ends only if that does",
        "nothing, if the loop is meant to serve its input. Otherwise limit the number of attempts, \
         or give the function a harness whose input is finite.";
    UNPROTECTED: "unprotected", "two accesses are not shown to have a lock in common",
        "look at what orders the two accesses. If that is neither a lock nor a join, let a harness \
         start few threads on small inputs, so that all schedules can be tried.";
    MAY_WAIT: "may-wait", "a wait is not shown to end",
        "check that locks are taken in one order and that each wait is woken, or let a harness start \
         few threads on small inputs, so that all schedules can be tried.";
    UNCONFIRMED: "unconfirmed", "a counterexample was found but not reproduced",
        "look for reads of uninitialised memory with --checks uninitialized, and give it a value.";
    IMPRECISE: "imprecise", "the analysis ended without a result",
        "use the default portfolio if you chose a --preset; --explain-unknown tells why each \
         stage ended.";
    INTERNAL: "internal-error", "the analysis failed",
        "report this bug in cpa-verify, with the output of --explain-unknown.";
    MEMORY_LIMIT: "memory-limit", "the memory limit was reached",
        "raise --memlimit, lower --cores, or verify a part with --function NAME.";
    TIME_LIMIT: "time-limit", "the time limit was reached",
        "raise --timelimit, verify a part with --function NAME, or bound the loops with \
         --unwind N. --explain-unknown shows where the time went.";
    STEP_LIMIT: "step-limit", "the step limit was reached",
        "raise --steplimit, verify a part with --function NAME, or bound the loops with \
         --unwind N. --stats shows where the steps went.";
    STALLED: "stalled", "the search has stopped making progress",
        "ask for a longer search with --timelimit 10min, verify a part with --function NAME, or \
         bound the loops with --unwind N.";
    INTERRUPTED: "interrupted", "the run was interrupted",
        "let it run until it ends by itself, or give it a --timelimit.";
    BLOCKED: "blocked", "another operation cuts off every execution, or has unknown effects",
        "fix or review the operation at the named place, and verify again.";
    SKIPPED: "skipped", "the run stopped at the violation of another check",
        "fix that violation, or go on after it: omit --stop-on-fail, and use --checks instead of \
         --spec.";
}

/// Why a check is open. An obstacle that more time would not remove comes first, then the alarm of
/// abstract interpretation, and then the reason why the search ended.
pub(crate) fn cause(
    checked: &cfa::CheckedModule,
    check: &cpa_core::Check,
    reason: &Reason,
    alarm: Option<AlarmCause>,
) -> &'static Cause {
    let is_asserted = alarm == Some(AlarmCause::Reachable);
    let alarm = alarm.and_then(of_alarm);
    let waits = || checked.cycles.waiting.contains(&check.span);
    match (&check.kind, reason) {
        (_, Reason::Blocked(_)) => &BLOCKED,
        (CheckKind::Unsupported(construct), _) => of_construct(construct),
        (CheckKind::Fault(Fault::UnknownPointer), Reason::Unsupported { .. }) => &UNKNOWN_OBJECT,
        (
            CheckKind::Fault(
                Fault::UncheckedCall | Fault::UncheckedOutput | Fault::UndeclaredMemory,
            ),
            _,
        ) => &UNSUPPORTED,
        (CheckKind::Fault(Fault::ShortFile), _) => &SHORT_FILE,
        (CheckKind::Fault(fault), _) if fault.is_premise() => &UNSUPPORTED,
        (CheckKind::Fault(Fault::MissingCode), _) => &UNDEFINED_FUNCTION,
        (CheckKind::Fault(Fault::OtherVariant), _) => &VARIANT,
        (CheckKind::Fault(Fault::UncheckedOrder), _) => &ORDER,
        (CheckKind::Fault(Fault::UnwindingBound), _) => &UNWINDING,
        (_, Reason::Bounded(_) | Reason::BoundExceeded(_) | Reason::Skipped) => of_reason(reason),
        (CheckKind::Fault(Fault::UnboundedStack | Fault::StackOverflow), _) => &STACK,
        (CheckKind::Fault(Fault::NonTermination), _) if waits() => &WAITS_FOR_INPUT,
        (CheckKind::Fault(Fault::NonTermination), _) if alarm.is_some() => &NO_RANKING,
        // A model tests its arguments as an assertion does.
        (CheckKind::Fault(Fault::NullDereference | Fault::ForbiddenNull), _) if is_asserted => {
            &NULL
        }
        (CheckKind::Fault(Fault::DataRace), _) if alarm.is_some() => &UNPROTECTED,
        (CheckKind::Fault(Fault::Deadlock), _) if alarm.is_some() => &MAY_WAIT,
        _ => alarm.unwrap_or(of_reason(reason)),
    }
}

/// The cause of an open check that has a possible violation.
pub(crate) fn of_possible_violation() -> &'static Cause {
    &POSSIBLE_VIOLATION
}

/// The cause of a possible violation that only the definition of a function would settle.
pub(crate) fn of_undefined_function() -> &'static Cause {
    &UNDEFINED_FUNCTION
}

/// The cause of an open check of the stack.
pub(crate) fn of_stack() -> &'static Cause {
    &STACK
}

/// The cause of an unknown verdict.
pub(crate) fn of_reason(reason: &Reason) -> &'static Cause {
    match reason {
        Reason::Bounded(_) | Reason::BoundExceeded(_) => &UNWINDING,
        Reason::Blocked(_) => &BLOCKED,
        Reason::Skipped => &SKIPPED,
        Reason::Unsupported { construct, .. } => of_construct(construct),
        Reason::Unconfirmed(_) | Reason::NotPrecise(_) => &UNCONFIRMED,
        Reason::Imprecise(_) | Reason::NotSound(_) => &IMPRECISE,
        Reason::Stopped(stop) => of_stop(stop),
    }
}

pub(crate) fn of_alarm(alarm: AlarmCause) -> Option<&'static Cause> {
    match alarm {
        AlarmCause::Inevitable => Some(&INEVITABLE),
        AlarmCause::SmallExcess => Some(&SMALL_EXCESS),
        AlarmCause::Range => Some(&RANGE),
        AlarmCause::Null => Some(&NULL),
        AlarmCause::Lifetime => Some(&LIFETIME),
        AlarmCause::Uninitialised => Some(&UNINITIALISED),
        AlarmCause::Leak => Some(&LEAK),
        AlarmCause::Alignment => Some(&ALIGNMENT),
        AlarmCause::SeveralObjects => Some(&SEVERAL_OBJECTS),
        AlarmCause::UnknownObject => Some(&UNKNOWN_OBJECT),
        AlarmCause::Reachable => Some(&REACHABLE),
        AlarmCause::NotAnalysed => None,
    }
}

fn of_construct(construct: &Construct) -> &'static Cause {
    match construct {
        // The function has an entry, which says why it cannot be modelled.
        Construct::Explained(call, _) if matches!(**call, Construct::UnmodelledCall(..)) => {
            &UNSUPPORTED
        }
        Construct::UndefinedCall(_)
        | Construct::Callback { .. }
        | Construct::UnmodelledCall(..) => &UNDEFINED_FUNCTION,
        Construct::Interfering(construct) | Construct::Explained(construct, _) => {
            of_construct(construct)
        }
        Construct::InvalidCallee => &INVALID_CALLEE,
        Construct::Spawn
        | Construct::Asynchronous(_)
        | Construct::Access(_)
        | Construct::Trap(_)
        | Construct::Other(_) => &UNSUPPORTED,
    }
}

fn of_stop(stop: &Stop) -> &'static Cause {
    match stop {
        Stop::Timeout => &TIME_LIMIT,
        Stop::StepLimit => &STEP_LIMIT,
        Stop::MemoryOut => &MEMORY_LIMIT,
        Stop::Cancelled => &INTERRUPTED,
        Stop::GaveUp(_) if *stop == stall() => &STALLED,
        Stop::GaveUp(_) | Stop::ShareUsed => &IMPRECISE,
        Stop::Internal(_) => &INTERNAL,
    }
}

/// The cause of a check that a guess of the generated driver may have violated.
pub(crate) fn of_question() -> &'static Cause {
    &QUESTION
}

/// What a result may advise for open checks, one text for each cause. The texts name options of the command.
pub fn next_steps() -> impl Iterator<Item = &'static str> {
    ALL.iter().map(|cause| cause.next_step)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_is_documented() {
        for Cause { name, .. } in ALL {
            assert!(
                include_str!("../../../../docs/reference/output.md").contains(&format!("`{name}`")),
                "{name}"
            );
        }
    }
}
