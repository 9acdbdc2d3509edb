// SPDX-License-Identifier: Apache-2.0
//! Resource accounting and limits with cgroup v2.
//!
//! Requires a delegated cgroup with the `cpu` and `memory` controllers, for instance under
//! `systemd-run --user --scope -p Delegate=yes`. Otherwise processes are polled.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{fs, io, process, thread};

use anyhow::Result;
use itertools::Itertools;

/// The parent of the runs' cgroups, or the reason why cgroups are unavailable.
#[derive(Debug)]
pub(crate) struct Cgroups {
    base: Result<PathBuf, String>,
}

/// The cgroup of one run; removed on drop.
#[derive(Debug)]
pub(crate) struct Cgroup {
    folder: PathBuf,
}

/// Resource usage so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CgroupUsage {
    pub cpu: Duration,
    /// Current memory in bytes.
    pub current: u64,
    /// Peak memory in bytes; requires Linux 5.19.
    pub peak: Option<u64>,
}

impl Cgroups {
    /// Sets up the parent cgroup of all runs. If that fails, the result holds the reason, and runs
    /// are measured by polling `/proc`.
    pub(crate) fn find() -> Cgroups {
        let mounts = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
        let own = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        Cgroups { base: own_folder(&mounts, &own).and_then(|folder| prepare(&folder)) }
    }

    /// Disables cgroups, so that runs are measured by polling `/proc`.
    pub(crate) fn none() -> Cgroups {
        Cgroups { base: Err("disabled".into()) }
    }

    /// The value of `measured_by` in result files.
    pub(crate) fn name(&self) -> &'static str {
        if self.base.is_ok() { "cgroup" } else { "polling" }
    }

    /// Why cgroups are not used.
    pub(crate) fn reason(&self) -> Option<&str> {
        self.base.as_ref().err().map(String::as_str)
    }

    /// Creates a cgroup limited to `memory` bytes; `None` when polling.
    pub(crate) fn group(&self, number: u64, memory: u64) -> io::Result<Option<Cgroup>> {
        let Ok(base) = &self.base else { return Ok(None) };
        let folder = base.join(format!("run-{number}"));
        fs::create_dir(&folder)?;
        let group = Cgroup { folder };
        let memory = if memory == u64::MAX { "max".to_string() } else { memory.to_string() };
        fs::write(group.folder.join("memory.max"), memory)?;
        // A machine without swap has no such file.
        let _ = fs::write(group.folder.join("memory.swap.max"), "0");
        Ok(Some(group))
    }
}

impl Drop for Cgroups {
    fn drop(&mut self) {
        if let Ok(base) = &self.base {
            // This fails if a child cgroup remains, which leaves it for inspection.
            let _ = fs::remove_dir(base);
        }
    }
}

/// The directory of this process's v2 cgroup, given the contents of `/proc/self/mounts` (`mounts`)
/// and `/proc/self/cgroup` (`own`).
fn own_folder(mounts: &str, own: &str) -> Result<PathBuf, String> {
    let mut mounts = mounts.lines().filter_map(|line| line.split(' ').next_tuple());
    let mount = mounts.find(|&(_, _, file_system)| file_system == "cgroup2");
    let (_, mount, _) = mount.ok_or("cgroup v2 is not mounted")?;
    let path = own.lines().find_map(|line| line.strip_prefix("0::/"));
    Ok(Path::new(mount).join(path.ok_or("this process is in no v2 cgroup")?))
}

/// Creates the parent cgroup for runs. This process first moves to a leaf, because a cgroup that
/// delegates controllers must not contain processes.
fn prepare(own: &Path) -> Result<PathBuf, String> {
    let read =
        |folder: &Path, name: &str| fs::read_to_string(folder.join(name)).unwrap_or_default();
    let controllers = read(own, "cgroup.controllers");
    for needed in ["cpu", "memory"] {
        if !controllers.split_whitespace().any(|name| name == needed) {
            return Err(format!("the controller '{needed}' is not available in {}", own.display()));
        }
    }
    let failed = |what: &str, e: io::Error| format!("cannot {what} in {}: {e}", own.display());
    let (main, base) =
        (own.join("cpa-bench"), own.join(format!("cpa-bench-runs.{}", process::id())));
    fs::create_dir_all(&main).map_err(|e| failed("create a group", e))?;
    fs::write(main.join("cgroup.procs"), "0").map_err(|e| failed("move this process", e))?;
    let enable = |folder: &Path| fs::write(folder.join("cgroup.subtree_control"), "+cpu +memory");
    enable(own).map_err(|e| failed("delegate controllers", e))?;
    fs::create_dir(&base).map_err(|e| failed("create a group", e))?;
    enable(&base).map_err(|e| failed("delegate controllers", e))?;
    Ok(base)
}

impl Cgroup {
    /// Wraps `command` in a shell that first enters this cgroup.
    pub(crate) fn enter(&self, command: &Command) -> Command {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "echo 0 > \"$0/cgroup.procs\" && exec \"$@\""]).arg(&self.folder);
        shell.arg(command.get_program()).args(command.get_args());
        shell.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
        if let Some(folder) = command.get_current_dir() {
            shell.current_dir(folder);
        }
        shell
    }

    /// The resource usage of the cgroup so far; `None` if the accounting files are unreadable.
    pub(crate) fn usage(&self) -> Option<CgroupUsage> {
        let read = |name: &str| fs::read_to_string(self.folder.join(name)).ok();
        let cpu = read("cpu.stat")?
            .lines()
            .find_map(|line| line.strip_prefix("usage_usec ")?.parse().ok())?;
        let current = read("memory.current")?.trim().parse().ok()?;
        let peak = read("memory.peak").and_then(|text| text.trim().parse().ok());
        Some(CgroupUsage { cpu: Duration::from_micros(cpu), current, peak })
    }

    /// Whether the OOM killer terminated a member.
    pub(crate) fn ran_out_of_memory(&self) -> bool {
        let events = fs::read_to_string(self.folder.join("memory.events")).unwrap_or_default();
        events
            .lines()
            .any(|line| line.strip_prefix("oom_kill ").is_some_and(|count| count.trim() != "0"))
    }

    /// Kills all members. Requires Linux 5.14, so the caller also kills them individually.
    pub(crate) fn kill(&self) {
        let _ = fs::write(self.folder.join("cgroup.kill"), "1");
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        for pause in [0, 1, 10, 100] {
            thread::sleep(Duration::from_millis(pause));
            if fs::remove_dir(&self.folder).is_ok() {
                break;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_own_group_is_found() {
        let mounts = "proc /proc proc rw 0 0\ncgroup2 /sys/fs/cgroup cgroup2 rw,nosuid 0 0\n";
        let own = "0::/user.slice/user-1000.slice\n";
        assert_eq!(own_folder(mounts, own), Ok("/sys/fs/cgroup/user.slice/user-1000.slice".into()));
        assert!(
            own_folder("cgroup /sys/fs/cgroup/cpu cgroup rw 0 0\n", own)
                .unwrap_err()
                .contains("not mounted")
        );
        assert!(own_folder(mounts, "1:cpu:/\n").is_err());
    }

    #[test]
    fn accounting_files_are_parsed() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path().to_path_buf();
        assert!(prepare(&folder).unwrap_err().contains("the controller 'cpu' is not available"));
        let group = Cgroup { folder: folder.clone() };
        assert_eq!(group.usage(), None);
        fs::write(folder.join("cpu.stat"), "usage_usec 1500000\nuser_usec 1000000\n").unwrap();
        fs::write(folder.join("memory.current"), "4096\n").unwrap();
        fs::write(folder.join("memory.events"), "low 0\noom 1\noom_kill 0\n").unwrap();
        let used = CgroupUsage { cpu: Duration::from_millis(1500), current: 4096, peak: None };
        assert_eq!((group.usage(), group.ran_out_of_memory()), (Some(used), false));
        fs::write(folder.join("memory.events"), "oom_kill 2\n").unwrap();
        assert!(group.ran_out_of_memory());
    }
}
