// SPDX-License-Identifier: Apache-2.0
//! Signals and long jumps. No signal comes from outside, so a handler runs only if the process raises one.

use cfa::Fault;
use cfa_vm::{Address, Stop};
use libc::EINVAL;

use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::library::{Definition, function};
use crate::system::PROCESS_ID;

/// The sizes of `sigset_t` and of `struct sigaction`, which starts with the handler and the set.
const SET_SIZE: u64 = 128;
const ACTION_SIZE: u64 = 152;
const FLAGS_OFFSET: u64 = 136;
const DEFAULT: Address = 0;
const IGNORE: Address = 1;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("signal __sysv_signal sysv_signal bsd_signal sigset", |call| {
        let action =
            Action { signal: changeable_signal(call)?, handler: call.argument(1), flags: 0 };
        Ok(call.libc.signals.replace(action).handler)
    }),
    function("sigaction", sigaction),
    function("sigemptyset", |call| {
        Ok(call.machine.memory.fill(call.argument(0), 0, SET_SIZE).map(|()| 0)?)
    }),
    function("sigfillset", |call| {
        Ok(call.machine.memory.fill(call.argument(0), 0xff, SET_SIZE).map(|()| 0)?)
    }),
    function("sigaddset", |call| change_set(call, |set, bit| set | bit)),
    function("sigdelset", |call| change_set(call, |set, bit| set & !bit)),
    function("sigismember", |call| {
        Ok((call.load(call.argument(0), 8)? & bit_of(call.int(1))? != 0).into())
    }),
    function("sigprocmask pthread_sigmask", sigprocmask),
    function("sigsetmask", |call| {
        let mask = call.argument(0) as u32;
        Ok(std::mem::replace(&mut call.libc.signals.blocked, mask.into()))
    }),
    function("siginterrupt sigaltstack", |_| Ok(0)),
    function("raise", |call| raise(call, call.int(0))),
    function("kill", |call| match call.argument(0) {
        PROCESS_ID => raise(call, call.int(1)),
        _ => unsupported("a signal to another process"),
    }),
    function("setjmp _setjmp", |call| setjmp(call, false)),
    function("sigsetjmp __sigsetjmp", |call| setjmp(call, call.int(1) != 0)),
    function("longjmp _longjmp siglongjmp __longjmp_chk", longjmp),
];

#[derive(Clone, Copy)]
struct Action {
    signal: i32,
    handler: Address,
    flags: u64,
}

/// The signal state of the simulated process, such as the installed handlers and the mask of
/// blocked signals.
#[derive(Clone, Default)]
pub(crate) struct Signals {
    actions: Vec<Action>,
    blocked: u64,
}

impl Signals {
    fn action(&self, signal: i32) -> Action {
        let found = self.actions.iter().find(|action| action.signal == signal);
        found.copied().unwrap_or(Action { signal, handler: DEFAULT, flags: 0 })
    }

    /// Installs `action` for its signal and returns the previous action.
    fn replace(&mut self, action: Action) -> Action {
        let earlier = self.action(action.signal);
        self.actions.retain(|other| other.signal != action.signal);
        self.actions.push(action);
        earlier
    }
}

/// The bit of a signal in a set.
fn bit_of(signal: i32) -> Result<u64, Errno> {
    if (1..=64).contains(&signal) { Ok(1 << (signal - 1)) } else { Err(Errno(EINVAL)) }
}

/// The first argument, if it is a signal that may have a handler.
fn changeable_signal(call: &Call<'_>) -> Outcome<i32> {
    bit_of(call.int(0))?;
    if matches!(call.int(0), libc::SIGKILL | libc::SIGSTOP) {
        error(EINVAL)
    } else {
        Ok(call.int(0))
    }
}

fn sigaction(call: &mut Call<'_>) -> Outcome {
    let [_, new, old] = call.arguments();
    bit_of(call.int(0))?;
    let earlier = call.libc.signals.action(call.int(0));
    if new != 0 {
        let (handler, flags) = (call.load(new, 8)?, call.load(new + FLAGS_OFFSET, 4)?);
        let signal = changeable_signal(call)?;
        call.libc.signals.replace(Action { signal, handler, flags });
    }
    if old != 0 {
        call.machine.memory.fill(old, 0, ACTION_SIZE)?;
        call.store(old, 8, earlier.handler)?;
        call.store(old + FLAGS_OFFSET, 4, earlier.flags)?;
    }
    Ok(0)
}

fn change_set(call: &mut Call<'_>, change: fn(u64, u64) -> u64) -> Outcome {
    let set = change(call.load(call.argument(0), 8)?, bit_of(call.int(1))?);
    call.store(call.argument(0), 8, set)?;
    Ok(0)
}

fn sigprocmask(call: &mut Call<'_>) -> Outcome {
    let ([_, new, old], earlier) = (call.arguments(), call.libc.signals.blocked);
    if new != 0 {
        let set = call.load(new, 8)?;
        call.libc.signals.blocked = match call.int(0) {
            libc::SIG_BLOCK => earlier | set,
            libc::SIG_UNBLOCK => earlier & !set,
            libc::SIG_SETMASK => set,
            _ => return error(EINVAL),
        };
    }
    call.store_if_wanted(old, 8, earlier)?;
    Ok(0)
}

fn raise(call: &mut Call<'_>, signal: i32) -> Outcome {
    if signal == 0 {
        return Ok(0);
    }
    let action = call.libc.signals.action(signal);
    if call.libc.signals.blocked & bit_of(signal)? != 0
        || action.flags & libc::SA_SIGINFO as u64 != 0
    {
        return unsupported("a signal that is blocked, or whose handler takes three arguments");
    }
    match action.handler {
        IGNORE => Ok(0),
        DEFAULT
            if matches!(signal, libc::SIGCHLD | libc::SIGCONT | libc::SIGURG | libc::SIGWINCH) =>
        {
            Ok(0)
        }
        DEFAULT => Err(Stop::Signal(signal).into()),
        handler => call.call_back(handler, &[signal as u64]).map(|_| 0),
    }
}

/// Implements `setjmp`. The buffer receives the jump target, whether the signal mask is saved, and
/// that mask.
fn setjmp(call: &mut Call<'_>, saves_mask: bool) -> Outcome {
    let [depth, serial, place] = call.machine.jump_target();
    call.store_words(
        call.argument(0),
        &[depth, serial, place, saves_mask.into(), call.libc.signals.blocked],
    )?;
    Ok(0)
}

fn longjmp(call: &mut Call<'_>) -> Outcome {
    let (buffer, value) = (call.argument(0), if call.int(1) == 0 { 1 } else { call.argument(1) });
    let target = [call.load(buffer, 8)?, call.load(buffer + 8, 8)?, call.load(buffer + 16, 8)?];
    if call.load(buffer + 24, 8)? != 0 {
        call.libc.signals.blocked = call.load(buffer + 32, 8)?;
    }
    match call.machine.jump(target, value) {
        Some(jump) => Err(jump.into()),
        None => call
            .violate(Fault::Precondition, "no active function has filled the buffer by `setjmp`"),
    }
}
