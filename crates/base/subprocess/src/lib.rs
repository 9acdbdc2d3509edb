// SPDX-License-Identifier: Apache-2.0
//! Starts child processes that never outlive their parent.
//!
//! Each child runs in a process group of its own, with all that it starts. The group ends when its
//! [`Child`] is dropped, or when this process ends in any way, also by SIGKILL. Only a process that
//! leaves its group, as a daemon does, is exempt.
//!
//! ```
//! let output = subprocess::output(std::process::Command::new("echo").arg("hello"))?;
//! assert_eq!(output.stdout, b"hello\n");
//! # Ok::<(), std::io::Error>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `group` | the process group of a child, its owner, and the process that ends it |
//! | `usage` | the CPU time and the memory of the children that are running |

mod group;
mod usage;

use std::io;
use std::ops::{Deref, DerefMut};
use std::process::{Command, Output};

use crate::group::Group;
pub use crate::group::Owner;
pub use crate::usage::{Usage, usage};

/// A running command. Dropping it kills the command and all that it has started.
pub struct Child {
    process: std::process::Child,
    group: Group,
}

/// Like [`Command::spawn`].
///
/// # Errors
/// If the command cannot be started.
pub fn spawn(command: &mut Command) -> io::Result<Child> {
    let group = Group::around(command)?;
    Ok(Child { process: command.spawn()?, group })
}

/// Like [`Command::output`]. The processes that the command leaves behind are killed.
///
/// # Errors
/// If the command cannot be started.
pub fn output(command: &mut Command) -> io::Result<Output> {
    let _group = Group::around(command)?;
    command.output()
}

impl Child {
    /// What the command has used so far; nothing once it has been waited for.
    pub fn usage(&self) -> Usage {
        usage::of_process(rustix::process::Pid::from_child(&self.process)).unwrap_or_default()
    }

    /// Kills the command and all that it has started.
    pub fn kill(&mut self) {
        self.group.kill();
        // The command itself may have left the group.
        let _ = self.process.kill();
    }
}

impl Deref for Child {
    type Target = std::process::Child;

    fn deref(&self) -> &Self::Target {
        &self.process
    }
}

impl DerefMut for Child {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.process
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        self.kill();
        // The caller may have waited already.
        let _ = self.process.wait();
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Read};
    use std::process::Stdio;

    use super::*;

    #[test]
    fn children_are_measured_and_end_with_their_handle_or_their_owner() {
        let mut command = Command::new("sh");
        command.args(["-c", "sleep 1000 & echo started; wait"]).stdout(Stdio::piped());
        let mut child = spawn(&mut command).unwrap();
        let mut pipe = BufReader::new(child.stdout.take().unwrap());
        assert_eq!(pipe.read_line(&mut String::new()).unwrap(), 8);
        assert!(usage().memory > 0);
        drop(child);
        // The pipe stays open for as long as `sleep` lives.
        assert_eq!(pipe.read(&mut [0]).unwrap(), 0);
        assert_eq!(usage().memory, 0);

        // This is no test of its own, since `usage` counts the children of all tests.
        let owners = [Owner::unique(), Owner::unique()];
        let start = || spawn(Command::new("cat").stdin(Stdio::piped())).unwrap();
        let [mut killed, mut spared] = owners.map(|owner| owner.act(start));
        Owner::current().kill_children();
        owners[0].kill_children();
        assert!(!killed.wait().unwrap().success());
        assert!(spared.wait().unwrap().success());
    }
}
