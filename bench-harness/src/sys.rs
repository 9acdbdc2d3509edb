// SPDX-License-Identifier: Apache-2.0
//! Linux process control and CPU affinity. No safe wrapper of `waitid` returns the resource usage,
//! so that call is the only unsafe code in this crate.

use std::os::unix::process::ExitStatusExt;
use std::process::Command;
use std::time::Duration;
use std::{fs, io, mem};

use indexmap::IndexMap;
use rustix::io::Errno;
use rustix::process::{
    Pid, Resource, Rlimit, Signal, WaitId, WaitIdOptions, getpgid, kill_process,
    kill_process_group, prlimit, waitid,
};
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

/// The first process of a run. It never outlives the harness, nor does its process group.
pub(crate) struct Leader {
    child: subprocess::Child,
    pid: Pid,
    /// The process group in which it has started, unless it has left that at once.
    group: Pid,
}

/// How a process ended and what it used, descendants it waited for included.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reaped {
    pub(crate) exit_code: Option<i32>,
    pub(crate) signal: Option<i32>,
    pub(crate) cpu: Duration,
    pub(crate) peak_memory: u64,
}

impl Leader {
    /// Starts the command.
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Leader> {
        let child = subprocess::spawn(command)?;
        let pid = Pid::from_child(&child);
        Ok(Leader { child, pid, group: getpgid(Some(pid))? })
    }

    pub(crate) fn id(&self) -> i32 {
        self.pid.as_raw_nonzero().get()
    }

    /// Whether the process `pid` of the process `group` is in the group of the leader, or in one
    /// that the leader has founded. The guard of [`subprocess`] is no part of a run.
    pub(crate) fn leads(&self, pid: i32, group: i32) -> bool {
        group == self.id() || group == self.group.as_raw_nonzero().get() && pid != group
    }

    /// Whether the process has exited. It is left as a zombie, so its PID cannot be reused.
    pub(crate) fn has_ended(&self) -> io::Result<bool> {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        match waitid(WaitId::Pid(self.pid), options) {
            // Signals are handled through the stop flag.
            Err(Errno::INTR) => Ok(false),
            ended => Ok(ended?.is_some()),
        }
    }

    /// Kills the processes that it [leads](Self::leads).
    pub(crate) fn kill_group(&mut self) {
        self.child.kill();
        // Fails if it has founded no group.
        let _ = kill_process_group(self.pid, Signal::KILL);
    }

    /// Disables core dumps and sets `RLIMIT_CPU` as a backstop in case the harness is stopped.
    pub(crate) fn set_limits(&self, cpu: Duration) -> io::Result<()> {
        for (resource, limit) in [(Resource::Cpu, cpu.as_secs() + 1), (Resource::Core, 0)] {
            let limit = Rlimit { current: Some(limit), maximum: Some(limit) };
            match prlimit(Some(self.pid), resource, limit) {
                // It has ended already.
                Err(Errno::SRCH) => return Ok(()),
                other => other?,
            };
        }
        Ok(())
    }

    /// Waits for the end of the process and removes the zombie.
    pub(crate) fn reap(mut self) -> io::Result<Reaped> {
        #[allow(unsafe_code)]
        // SAFETY: both are plain data for which all zeros is a value.
        let (mut info, mut usage): (libc::siginfo_t, libc::rusage) = unsafe { mem::zeroed() };
        // The zombie is left to `child`, which would otherwise signal a PID that is free again.
        let (id, options) = (self.id(), libc::WEXITED | libc::WNOWAIT);
        loop {
            #[allow(unsafe_code)]
            // SAFETY: both pointers are valid for writing during the call.
            let result = unsafe {
                libc::syscall(
                    libc::SYS_waitid,
                    libc::P_PID,
                    id,
                    &raw mut info,
                    options,
                    &raw mut usage,
                )
            };
            if result == 0 {
                break;
            }
            let error = io::Error::last_os_error();
            if error.kind() != io::ErrorKind::Interrupted {
                return Err(error);
            }
        }
        let status = self.child.wait()?;
        let duration =
            |time: libc::timeval| Duration::new(time.tv_sec as u64, time.tv_usec as u32 * 1000);
        Ok(Reaped {
            exit_code: status.code(),
            signal: status.signal(),
            cpu: duration(usage.ru_utime) + duration(usage.ru_stime),
            peak_memory: usage.ru_maxrss as u64 * 1024,
        })
    }
}

/// Sends SIGKILL if `at_once`, otherwise SIGTERM.
pub(crate) fn kill(pid: i32, at_once: bool) {
    if let Some(pid) = Pid::from_raw(pid) {
        // It can only fail because the process is gone.
        let _ = kill_process(pid, if at_once { Signal::KILL } else { Signal::TERM });
    }
}

/// The logical CPUs to which runs can be pinned, in allocation order. Returns one per physical core
/// if that gives at least `needed`, and otherwise all available CPUs, with the threads of a core
/// adjacent.
pub(crate) fn cores(needed: usize) -> Vec<usize> {
    let Ok(set) = sched_getaffinity(None) else { return Vec::new() };
    let available: Vec<usize> = (0..CpuSet::MAX_CPU).filter(|&cpu| set.is_set(cpu)).collect();
    let siblings = |cpu: usize| {
        let path = format!("/sys/devices/system/cpu/cpu{cpu}/topology/thread_siblings_list");
        fs::read_to_string(path).unwrap_or_else(|_| cpu.to_string())
    };
    arrange(available.into_iter().map(|cpu| (cpu, siblings(cpu))).collect(), needed)
}

fn arrange(cpus: Vec<(usize, String)>, needed: usize) -> Vec<usize> {
    let mut physical: IndexMap<String, Vec<usize>> = IndexMap::new();
    for (cpu, siblings) in cpus {
        physical.entry(siblings).or_default().push(cpu);
    }
    let per_core = if needed > physical.len() { usize::MAX } else { 1 };
    physical.into_values().flat_map(|threads| threads.into_iter().take(per_core)).collect()
}

/// Pins this thread and its future child processes to the cores.
pub(crate) fn pin(cores: &[usize]) -> io::Result<()> {
    let mut set = CpuSet::new();
    cores.iter().for_each(|&core| set.set(core));
    Ok(sched_setaffinity(None, &set)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hardware_threads_of_a_core_are_not_given_to_two_runs() {
        let cpus = || {
            [(0, "0,2"), (1, "1,3"), (2, "0,2"), (3, "1,3")]
                .map(|(cpu, s)| (cpu, s.to_string()))
                .to_vec()
        };
        assert_eq!(arrange(cpus(), 2), [0, 1]);
        assert_eq!(arrange(cpus(), 4), [0, 2, 1, 3]);
    }
}
