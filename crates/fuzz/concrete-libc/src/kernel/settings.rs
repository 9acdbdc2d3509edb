// SPDX-License-Identifier: Apache-2.0
//! `prctl`, and the names and the scheduling of threads. There is one processor, and each thread has
//! the policy `SCHED_OTHER`.

use cfa_vm::{Address, ThreadId};
use libc::{EINVAL, EPERM, ERANGE};

use crate::call::{Call, Outcome, error, returning_errno, unsupported};
use crate::library::{Definition, Libc, function};

/// The size of the name of a thread, with its terminator.
const NAME_SIZE: usize = 16;
/// The nanoseconds by which a wake-up may be late, unless the process has said otherwise.
const TIMER_SLACK: u64 = 50_000;
/// The greatest number of a capability.
const LAST_CAPABILITY: u64 = 40;
const MAX_REAL_TIME_PRIORITY: i32 = 99;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("prctl", prctl),
    function("pthread_setname_np", |call| {
        let (thread, name) = (call.thread_argument()?, call.string_argument(1)?);
        if name.len() >= NAME_SIZE {
            return Ok(ERANGE as u64);
        }
        call.libc.task.settings.set_name(thread, name);
        Ok(0)
    }),
    function("pthread_getname_np", |call| {
        let thread = call.thread_argument()?;
        if call.argument(2) < NAME_SIZE as u64 {
            return Ok(ERANGE as u64);
        }
        Ok(call.write_string(call.argument(1), &call.libc.thread_name(thread)).map(|()| 0)?)
    }),
    function("sched_get_priority_min", |call| Ok(is_real_time(call.int(0))?.into())),
    function("sched_get_priority_max", |call| {
        Ok(if is_real_time(call.int(0))? { MAX_REAL_TIME_PRIORITY as u64 } else { 0 })
    }),
    function("sched_getscheduler", |call| require_own(call).map(|()| libc::SCHED_OTHER as u64)),
    function("sched_getparam", |call| {
        require_own(call)?;
        Ok(call.store(call.argument(1), 4, 0).map(|()| 0)?)
    }),
    function("sched_setparam", |call| {
        require_own(call)?;
        schedule_by(call, libc::SCHED_OTHER, call.argument(1))
    }),
    function("sched_setscheduler", |call| {
        require_own(call)?;
        schedule_by(call, call.int(1), call.argument(2))
    }),
    function("pthread_getschedparam", |call| {
        call.thread_argument()?;
        call.store(call.argument(1), 4, libc::SCHED_OTHER as u64)?;
        Ok(call.store(call.argument(2), 4, 0).map(|()| 0)?)
    }),
    function("pthread_setschedparam", |call| {
        call.thread_argument()?;
        returning_errno(schedule_by(call, call.int(1), call.argument(2)))
    }),
    function("pthread_setschedprio", |call| {
        call.thread_argument()?;
        returning_errno(schedule(call, libc::SCHED_OTHER, call.int(1)))
    }),
    // The model of `pthread_create` asks for the error of a policy and a priority.
    function("__scheduling_error", |call| {
        returning_errno(schedule(call, call.int(0), call.int(1)))
    }),
    function("sched_getaffinity", |call| require_own(call).and_then(|()| get_affinity(call))),
    function("sched_setaffinity", |call| require_own(call).and_then(|()| set_affinity(call))),
    function("pthread_getaffinity_np", |call| {
        returning_errno(call.thread_argument().and_then(|_| get_affinity(call)))
    }),
    function("pthread_setaffinity_np", |call| {
        returning_errno(call.thread_argument().and_then(|_| set_affinity(call)))
    }),
];

/// The settings that a child inherits.
#[derive(Clone, Default)]
pub(crate) struct Settings {
    /// The threads that do not have the name of the program.
    names: Vec<(ThreadId, Vec<u8>)>,
    is_undumpable: bool,
    keeps_capabilities: bool,
    gains_no_privileges: bool,
    timer_slack: Option<u64>,
}

impl Settings {
    fn set_name(&mut self, thread: ThreadId, name: Vec<u8>) {
        self.names.retain(|it| it.0 != thread);
        self.names.push((thread, name));
    }

    /// Gives a new thread the name of its creator.
    pub(crate) fn pass_on_name(&mut self, creator: ThreadId, thread: ThreadId) {
        if let Some((_, name)) = self.names.iter().find(|it| it.0 == creator) {
            self.set_name(thread, name.clone());
        }
    }
}

impl Libc {
    pub(crate) fn thread_name(&self, thread: ThreadId) -> Vec<u8> {
        if let Some((_, name)) = self.task.settings.names.iter().find(|it| it.0 == thread) {
            return name.clone();
        }
        let path = self.case.arguments.first().map_or(&[][..], |it| it);
        let name = path.rsplit(|&byte| byte == b'/').next().unwrap_or_default();
        name[..name.len().min(NAME_SIZE - 1)].to_vec()
    }
}

fn prctl(call: &mut Call<'_>) -> Outcome {
    let ([_, value, capability], thread) = (call.arguments(), call.machine.thread());
    let has_changed_user = call.libc.task.credentials.users.effective != call.libc.first_user();
    let settings = &mut call.libc.task.settings;
    match call.arguments.first().map_or(0, |&it| it as i32) {
        libc::PR_SET_NAME => {
            let name = call.bounded_string(value, NAME_SIZE as u64 - 1)?.into();
            call.libc.task.settings.set_name(thread, name);
        }
        libc::PR_GET_NAME => {
            let mut name = call.libc.thread_name(thread);
            name.resize(NAME_SIZE, 0);
            call.machine.memory.write(value, &name)?;
        }
        libc::PR_SET_DUMPABLE | libc::PR_SET_KEEPCAPS if value > 1 => return error(EINVAL),
        libc::PR_SET_DUMPABLE => settings.is_undumpable = value == 0,
        libc::PR_GET_DUMPABLE if !has_changed_user => return Ok((!settings.is_undumpable).into()),
        libc::PR_SET_KEEPCAPS => settings.keeps_capabilities = value == 1,
        libc::PR_GET_KEEPCAPS => return Ok(settings.keeps_capabilities.into()),
        libc::PR_SET_NO_NEW_PRIVS if value != 1 => return error(EINVAL),
        libc::PR_SET_NO_NEW_PRIVS => settings.gains_no_privileges = true,
        libc::PR_GET_NO_NEW_PRIVS => return Ok(settings.gains_no_privileges.into()),
        libc::PR_SET_TIMERSLACK => settings.timer_slack = (value > 0).then_some(value),
        libc::PR_GET_TIMERSLACK => return Ok(settings.timer_slack.unwrap_or(TIMER_SLACK)),
        libc::PR_SET_PDEATHSIG if value > 64 => return error(EINVAL),
        libc::PR_SET_PDEATHSIG => call.libc.record().signal_of_orphan = value as i32,
        libc::PR_GET_PDEATHSIG => {
            let signal = call.libc.record().signal_of_orphan;
            call.store(value, 4, signal as u64)?;
        }
        libc::PR_SET_CHILD_SUBREAPER => call.libc.record().adopts_orphans = value != 0,
        libc::PR_GET_CHILD_SUBREAPER => {
            let adopts = call.libc.record().adopts_orphans;
            call.store(value, 4, adopts.into())?;
        }
        libc::PR_GET_SECCOMP => {}
        libc::PR_CAPBSET_READ => {
            return if value > LAST_CAPABILITY { error(EINVAL) } else { Ok(1) };
        }
        libc::PR_CAPBSET_DROP | libc::PR_SET_SECUREBITS if !call.libc.needs_root() => {
            return error(EPERM);
        }
        // The ambient set stays empty.
        libc::PR_CAP_AMBIENT => match value as i32 {
            libc::PR_CAP_AMBIENT_CLEAR_ALL => {}
            _ if capability > LAST_CAPABILITY => return error(EINVAL),
            libc::PR_CAP_AMBIENT_IS_SET | libc::PR_CAP_AMBIENT_LOWER => {}
            libc::PR_CAP_AMBIENT_RAISE if !call.libc.needs_root() => return error(EPERM),
            _ => return unsupported("an ambient capability"),
        },
        ..=0 => return error(EINVAL),
        _ => return unsupported("this operation of 'prctl'"),
    }
    Ok(0)
}

/// Ends the run unless the first argument stands for the running process.
fn require_own(call: &Call<'_>) -> Outcome<()> {
    match call.int(0) {
        ..0 => error(EINVAL),
        number if number == 0 || number as u64 == call.libc.task.id.number() => Ok(()),
        _ => unsupported("the scheduling of another process"),
    }
}

fn is_real_time(policy: i32) -> Outcome<bool> {
    match policy {
        libc::SCHED_FIFO | libc::SCHED_RR => Ok(true),
        libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE => Ok(false),
        libc::SCHED_DEADLINE | 7 | libc::SCHED_RESET_ON_FORK.. => {
            unsupported("this policy of scheduling")
        }
        _ => error(EINVAL),
    }
}

fn schedule(call: &mut Call<'_>, policy: i32, priority: i32) -> Outcome {
    let is_real_time = is_real_time(policy)?;
    if !(0..=MAX_REAL_TIME_PRIORITY).contains(&priority) || is_real_time != (priority > 0) {
        error(EINVAL)
    } else if policy == libc::SCHED_OTHER {
        Ok(0)
    } else if is_real_time && !call.libc.needs_root() {
        error(EPERM)
    } else {
        unsupported("this policy of scheduling")
    }
}

/// Like [`schedule`], with the address of a `struct sched_param`.
fn schedule_by(call: &mut Call<'_>, policy: i32, parameters: Address) -> Outcome {
    let priority = call.load(parameters, 4)? as i32;
    schedule(call, policy, priority)
}

fn get_affinity(call: &mut Call<'_>) -> Outcome {
    let [_, size, set] = call.arguments();
    if size == 0 || !size.is_multiple_of(8) {
        return error(EINVAL);
    }
    call.machine.memory.fill(set, 0, size)?;
    Ok(call.store(set, 1, 1).map(|()| 0)?)
}

fn set_affinity(call: &mut Call<'_>) -> Outcome {
    let [_, size, set] = call.arguments();
    match call.machine.memory.read(set, size)? {
        [first, ..] if first & 1 != 0 => Ok(0),
        bytes if bytes.iter().all(|&byte| byte == 0) => error(EINVAL),
        _ => unsupported("a thread on a processor other than the first"),
    }
}
