// SPDX-License-Identifier: Apache-2.0
//! The process group of a child, and the process that ends it.
//!
//! The leader of the group is a shell that reads a pipe from this process. The kernel closes the
//! pipe however this process ends, and the shell then kills the group. A parent-death signal would
//! not reach grandchildren, such as the `cc1` of a compiler.

use std::cell::Cell;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::process::{Pid, Signal, kill_process_group};

/// SIGTERM comes first, so that a build tool can end the jobs that it has put into other groups.
const LEADER: &str = "trap '' HUP TERM; read -r _; kill -s TERM 0; sleep 0.2; kill -s KILL 0";

/// The groups that exist, with their owners.
static GROUPS: Mutex<Vec<(Pid, Owner)>> = Mutex::new(Vec::new());

pub(crate) fn groups() -> MutexGuard<'static, Vec<(Pid, Owner)>> {
    GROUPS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The task to which a child belongs, such as one of several verifications in a process.
///
/// Each thread begins as an owner of its own. A thread that works for another one, and may start
/// children, has to [act](Self::act) for the owner of that.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Owner(u64);

thread_local! {
    static CURRENT: Cell<Owner> = Cell::new(Owner::unique());
}

impl Owner {
    /// An owner that has no children yet.
    pub fn unique() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self(NEXT.fetch_add(1, Ordering::Relaxed))
    }

    /// The owner of the children that the calling thread starts.
    pub fn current() -> Self {
        CURRENT.get()
    }

    /// Does `work`, and owns the children that it starts on this thread.
    pub fn act<T>(self, work: impl FnOnce() -> T) -> T {
        struct Restore(Owner);
        impl Drop for Restore {
            fn drop(&mut self) {
                CURRENT.set(self.0);
            }
        }
        let _restore = Restore(CURRENT.replace(self));
        work()
    }

    /// Kills the running children of this owner, and all that they have started.
    pub fn kill_children(self) {
        for &(id, _) in groups().iter().filter(|(_, owner)| *owner == self) {
            // The group may be empty already.
            let _ = kill_process_group(id, Signal::KILL);
        }
    }
}

/// A process group that is killed on drop.
pub(crate) struct Group {
    leader: Child,
}

impl Group {
    /// Creates a group, and makes `command` start in it.
    pub(crate) fn around(command: &mut Command) -> io::Result<Self> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", LEADER]).env_clear().current_dir("/").process_group(0);
        let leader =
            shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let id = Pid::from_child(&leader);
        command.process_group(id.as_raw_nonzero().get());
        groups().push((id, Owner::current()));
        Ok(Self { leader })
    }

    pub(crate) fn kill(&self) {
        // The leader is reaped only on drop, so no other group can have its id.
        let _ = kill_process_group(Pid::from_child(&self.leader), Signal::KILL);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
        groups().retain(|&(id, _)| id != Pid::from_child(&self.leader));
        let _ = self.leader.wait();
    }
}
