// SPDX-License-Identifier: Apache-2.0
//! Starts a command under `ptrace`, and reports what its processes do. Needs Linux 5.3.
#![allow(unsafe_code)]

use std::collections::{HashMap, HashSet};
use std::ffi::{c_int, c_uint};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::sync::{Mutex, MutexGuard, PoisonError};

const OPTIONS: c_int = libc::PTRACE_O_TRACESYSGOOD
    | libc::PTRACE_O_EXITKILL
    | libc::PTRACE_O_TRACEEXEC
    | libc::PTRACE_O_TRACEFORK
    | libc::PTRACE_O_TRACEVFORK
    | libc::PTRACE_O_TRACECLONE;
/// The signal of a stop at a system call.
const CALL_STOP: c_int = libc::SIGTRAP | 0x80;

/// The id of a thread.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Pid(libc::pid_t);

#[derive(Clone, Copy)]
pub(crate) struct SystemCall {
    pub(crate) number: libc::c_long,
    pub(crate) arguments: [u64; 6],
}

/// Why a thread has stopped.
pub(crate) enum Event {
    /// The thread or process is new.
    Start {
        parent: Pid,
    },
    /// It has loaded an executable.
    Exec,
    /// It is about to make a system call.
    Call(SystemCall),
    /// Its system call has this result.
    Return(i64),
    End,
    Other,
}

impl Pid {
    /// The path of one of the thread's entries in `/proc`.
    pub(crate) fn entry(self, name: &str) -> PathBuf {
        format!("/proc/{}/{name}", self.0).into()
    }

    /// Up to `size` bytes of the thread's memory, as far as they are mapped.
    pub(crate) fn read(self, address: u64, size: u64) -> Vec<u8> {
        let mut bytes = vec![0; size as usize];
        let count = File::open(self.entry("mem")).and_then(|it| it.read_at(&mut bytes, address));
        bytes.truncate(count.unwrap_or(0));
        bytes
    }

    /// Makes a request that takes only a number. It fails only if the thread was killed meanwhile.
    fn request(self, request: c_uint, data: c_int) {
        // SAFETY: the requests of this module that take a number access no memory of this process.
        unsafe { libc::ptrace(request, self.0, 0usize, data as usize) };
    }

    /// The thread or process that this thread has just created.
    fn child(self) -> Self {
        let mut child: libc::c_ulong = 0;
        // SAFETY: the request writes one `unsigned long`.
        unsafe { libc::ptrace(libc::PTRACE_GETEVENTMSG, self.0, 0usize, &raw mut child) };
        Self(child as libc::pid_t)
    }

    /// The event of a stop at a system call.
    fn system_call(self) -> Event {
        // SAFETY: zeros are a valid value of the structure, the request writes at most its size, and
        // `op` says which member of the union it has written.
        unsafe {
            let mut info: libc::ptrace_syscall_info = std::mem::zeroed();
            libc::ptrace(libc::PTRACE_GET_SYSCALL_INFO, self.0, size_of_val(&info), &raw mut info);
            match info.op {
                libc::PTRACE_SYSCALL_INFO_ENTRY => {
                    let (number, arguments) = (info.u.entry.nr as libc::c_long, info.u.entry.args);
                    Event::Call(SystemCall { number, arguments })
                }
                libc::PTRACE_SYSCALL_INFO_EXIT => Event::Return(info.u.exit.sval),
                _ => Event::Other,
            }
        }
    }
}

/// Lets another thread end a command that is being recorded.
#[derive(Default)]
pub struct Stop(Mutex<Option<Pid>>);

impl Stop {
    /// Kills the command, if it is running. Its descendants end with it.
    pub fn kill(&self) {
        if let Some(Pid(root)) = *self.root() {
            // SAFETY: the call accesses no memory.
            unsafe { libc::kill(root, libc::SIGKILL) };
        }
    }

    fn root(&self) -> MutexGuard<'_, Option<Pid>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Waits until a thread that the calling thread traces stops or ends. Returns it with its status.
fn wait() -> io::Result<(Pid, c_int)> {
    loop {
        let mut status = 0;
        // SAFETY: the call writes one `int`.
        match unsafe { libc::waitpid(-1, &mut status, libc::__WALL | libc::__WNOTHREAD) } {
            -1 if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
            -1 => return Err(io::Error::last_os_error()),
            pid => return Ok((Pid(pid), status)),
        }
    }
}

/// Runs `command` to its end. `handle` sees each stop of it and of its descendants, and returns whether
/// the thread is to stop at system calls too.
pub(crate) fn follow(
    mut command: Command,
    stop: &Stop,
    handle: impl FnMut(Pid, Event) -> bool,
) -> io::Result<ExitStatus> {
    // SAFETY: between `fork` and `exec`, the closure makes one system call and allocates nothing.
    unsafe {
        command.pre_exec(|| match libc::ptrace(libc::PTRACE_TRACEME, 0, 0usize, 0usize) {
            -1 => Err(io::Error::last_os_error()),
            _ => Ok(()),
        })
    };
    let root = Pid(command.spawn()?.id() as libc::pid_t);
    *stop.root() = Some(root);
    let status = follow_process(root, handle);
    *stop.root() = None;
    status
}

fn follow_process(root: Pid, mut handle: impl FnMut(Pid, Event) -> bool) -> io::Result<ExitStatus> {
    let mut resume = |pid: Pid, event, signal| {
        let has_calls = handle(pid, event);
        pid.request(if has_calls { libc::PTRACE_SYSCALL } else { libc::PTRACE_CONT }, signal);
    };
    let (_, status) = wait()?;
    if !libc::WIFSTOPPED(status) {
        return Ok(ExitStatus::from_raw(status));
    }
    root.request(libc::PTRACE_SETOPTIONS, OPTIONS);
    resume(root, Event::Exec, 0);
    // A new thread and its parent both stop, in either order. Both wait for the later of these stops.
    let (mut known, mut waiting_parents) = (HashSet::from([root]), HashMap::new());
    loop {
        let (pid, status) = wait()?;
        let parent = waiting_parents.remove(&pid);
        if !libc::WIFSTOPPED(status) {
            if pid == root {
                return Ok(ExitStatus::from_raw(status));
            }
            known.remove(&pid);
            resume(pid, Event::End, 0);
        } else if known.insert(pid) {
            if let Some(parent) = parent {
                resume(pid, Event::Start { parent }, 0);
            }
        } else {
            match (status >> 16, libc::WSTOPSIG(status)) {
                (0, CALL_STOP) => resume(pid, pid.system_call(), 0),
                (0, signal) => resume(pid, Event::Other, signal),
                (libc::PTRACE_EVENT_EXEC, _) => resume(pid, Event::Exec, 0),
                _ if known.contains(&pid.child()) => {
                    resume(pid.child(), Event::Start { parent: pid }, 0);
                    resume(pid, Event::Other, 0);
                }
                _ => _ = waiting_parents.insert(pid.child(), pid),
            }
        }
        if let Some(parent) = parent {
            resume(parent, Event::Other, 0);
        }
    }
}
