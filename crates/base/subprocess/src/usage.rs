// SPDX-License-Identifier: Apache-2.0
//! The CPU time and the memory of the children that are running, from `/proc`.

use std::fs;
use std::time::Duration;

use rustix::param::{clock_ticks_per_second, page_size};
use rustix::process::Pid;

use crate::group::groups;

/// What some processes have used.
#[derive(Clone, Copy, Default, Debug)]
pub struct Usage {
    /// Their CPU time, with that of the processes for which they have waited.
    pub cpu_time: Duration,
    /// Their resident memory in bytes, without the pages of files such as their code.
    pub memory: u64,
}

/// The sum over the running children of all owners and their descendants. It costs nothing while there are none.
pub fn usage() -> Usage {
    let (groups, mut sum) = (Vec::from_iter(groups().iter().map(|it| it.0)), Usage::default());
    if groups.is_empty() {
        return sum;
    }
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let all = entries.filter_map(|it| Pid::from_raw(it.file_name().to_str()?.parse().ok()?));
    let members = all.filter(|&id| group_of(id).is_some_and(|group| groups.contains(&group)));
    for Usage { cpu_time, memory } in members.filter_map(of_process) {
        sum.cpu_time += cpu_time;
        sum.memory += memory;
    }
    sum
}

/// `None` for a process that has ended, and for a thread of the kernel. Its group is 0, which
/// `rustix::process::getpgid` cannot represent.
#[allow(unsafe_code)]
fn group_of(id: Pid) -> Option<Pid> {
    // SAFETY: the call accesses no memory.
    Pid::from_raw(unsafe { libc::getpgid(id.as_raw_nonzero().get()) }.max(0))
}

/// `None` if the process has ended.
pub(crate) fn of_process(id: Pid) -> Option<Usage> {
    let numbers = |file: &str, skipped: usize, count: usize| {
        let bytes = fs::read(format!("/proc/{}/{file}", id.as_raw_nonzero())).ok()?;
        // The name of the command, in parentheses, may have any bytes.
        let fields = str::from_utf8(bytes.rsplit(|&byte| byte == b')').next()?).ok()?;
        let wanted = fields.split_whitespace().skip(skipped).take(count);
        wanted.map(|field| field.parse().ok()).collect::<Option<Vec<u64>>>()
    };
    // The fields `utime`, `stime`, `cutime` and `cstime` of proc_pid_stat(5).
    let ticks: u64 = numbers("stat", 11, 4)?.iter().sum();
    let [resident, shared] = numbers("statm", 1, 2)?[..] else { return None };
    Some(Usage {
        cpu_time: Duration::from_millis(ticks * 1000 / clock_ticks_per_second()),
        memory: resident.saturating_sub(shared) * page_size() as u64,
    })
}
