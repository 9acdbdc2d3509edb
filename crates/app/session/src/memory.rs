// SPDX-License-Identifier: Apache-2.0
//! The default memory limit: a part of what Linux and the control groups of the process have left.

use std::fs;
use std::path::Path;

use bytesize::{ByteSize, KIB};
use verifier::resources::memory_used;

/// The percentage of the available memory that a run may use. The rest is for what is allocated
/// between two measurements, and for the output.
const USABLE: u64 = 80;

/// The files of the memory controller in one version of control groups.
struct Controller {
    mount: &'static str,
    /// The name of the controller in `/proc/self/cgroup`.
    name: &'static str,
    limit: &'static str,
    usage: &'static str,
    /// The entries of `memory.stat` for the page cache, which is used but can be reclaimed.
    cache: [&'static str; 2],
}

const CONTROLLERS: [Controller; 2] = [
    Controller {
        mount: "sys/fs/cgroup",
        name: "",
        limit: "memory.max",
        usage: "memory.current",
        cache: ["active_file", "inactive_file"],
    },
    Controller {
        mount: "sys/fs/cgroup/memory",
        name: "memory",
        limit: "memory.limit_in_bytes",
        usage: "memory.usage_in_bytes",
        cache: ["total_active_file", "total_inactive_file"],
    },
];

/// The limit for a run that is given none; `None` if the system tells nothing about its memory.
pub(crate) fn default_memory_limit() -> Option<ByteSize> {
    // The limit counts the whole process, which may be large before the run begins.
    let used = memory_used().unwrap_or(0);
    available(Path::new("/")).map(|bytes| ByteSize(used + bytes / 100 * USABLE))
}

/// The bytes that can be allocated without swapping or being killed: the minimum of the machine's
/// available memory and what the cgroups allow. `root` is the root of the file system that holds
/// `proc` and the cgroup files.
fn available(root: &Path) -> Option<u64> {
    let machine = entry(&root.join("proc/meminfo"), "MemAvailable:").map(|size| size * KIB);
    let memberships = fs::read_to_string(root.join("proc/self/cgroup")).unwrap_or_default();
    let groups = CONTROLLERS.iter().filter_map(|it| it.available(root, &memberships));
    groups.chain(machine).min()
}

impl Controller {
    /// The minimum of the available bytes over the cgroup of the process and its ancestors.
    fn available(&self, root: &Path, memberships: &str) -> Option<u64> {
        let group = memberships.lines().find_map(|line| {
            let (names, path) = line.split_once(':')?.1.split_once(":/")?;
            names.split(',').any(|name| name == self.name).then_some(Path::new(path))
        })?;
        let room = |group: &Path| {
            let directory = root.join(self.mount).join(group);
            let number = |file| fs::read_to_string(directory.join(file)).ok()?.trim().parse().ok();
            let (limit, usage): (u64, u64) = (number(self.limit)?, number(self.usage).unwrap_or(0));
            let cache =
                self.cache.iter().filter_map(|key| entry(&directory.join("memory.stat"), key));
            Some(limit.saturating_sub(usage.saturating_sub(cache.sum())))
        };
        group.ancestors().filter_map(room).min()
    }
}

/// The number that follows `key` at the start of a line.
fn entry(file: &Path, key: &str) -> Option<u64> {
    fs::read_to_string(file).ok()?.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        words.next().filter(|&word| word == key).and(words.next())?.parse().ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tightest_of_machine_and_groups_counts() {
        let root = tempfile::tempdir().unwrap();
        let after = |files: &[(&str, &str)]| {
            for (name, text) in files {
                let path = root.path().join(name);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, text).unwrap();
            }
            available(root.path())
        };
        assert_eq!(after(&[]), None);
        assert_eq!(after(&[("proc/meminfo", "MemTotal: 9 kB\nMemAvailable:  4 kB\n")]), Some(4096));
        let version_2 = [
            ("proc/self/cgroup", "4:cpu,memory:/old\n0::/outer/inner\n"),
            ("sys/fs/cgroup/outer/inner/memory.max", "max\n"),
            ("sys/fs/cgroup/outer/memory.max", "3000\n"),
            ("sys/fs/cgroup/outer/memory.current", "1500\n"),
            ("sys/fs/cgroup/outer/memory.stat", "anon 1000\ninactive_file 500\n"),
        ];
        assert_eq!(after(&version_2), Some(2000));
        assert_eq!(
            after(&[("sys/fs/cgroup/memory/old/memory.limit_in_bytes", "700\n")]),
            Some(700)
        );
    }
}
