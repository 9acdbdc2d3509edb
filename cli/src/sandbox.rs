// SPDX-License-Identifier: Apache-2.0
//! Confines a compiled program of `--confirm`.
//!
//! Landlock lets it change only its temporary folder, and read only that and the system's files. A
//! seccomp filter keeps it from every network, and another from changing the attributes of files.

mod calls;

use std::error::Error;
use std::path::Path;

use landlock::{
    ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetStatus, Scope,
    path_beneath_rules,
};

/// What every run may read: programs, shared libraries and the files that the sanitizers need.
const READABLE: [&str; 12] = [
    "/bin",
    "/dev/urandom",
    "/dev/zero",
    "/etc/ld.so.cache",
    "/lib",
    "/lib32",
    "/lib64",
    "/nix/store",
    "/opt",
    "/proc",
    "/sys",
    "/usr",
];

/// What a run may do.
pub(crate) struct Sandbox<'a> {
    /// The folders and devices that it may change.
    pub(crate) writable: Vec<&'a Path>,
    /// What it may read besides these and the system's files.
    pub(crate) readable: Vec<&'a Path>,
    /// Whether it makes a private network, and starts nothing without one.
    pub(crate) has_private_network: bool,
}

impl Sandbox<'_> {
    /// Calls `run` on a thread whose child processes are confined.
    pub(crate) fn run<T: Send>(
        &self,
        run: impl FnOnce() -> Result<T, String> + Send,
    ) -> Result<T, String> {
        // The restrictions hold for the calling thread for good.
        let confined = || {
            self.restrict_files()
                .map_err(|_| "the kernel lacks Landlock, which confines the run")?;
            let filtered = calls::ignore_changes_of_attributes().and_then(|()| {
                if self.has_private_network { Ok(()) } else { calls::deny_network() }
            });
            filtered.map_err(|error| format!("seccomp cannot confine the run: {error}"))?;
            run()
        };
        let result = std::thread::scope(|scope| scope.spawn(confined).join());
        result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    fn restrict_files(&self) -> Result<(), Box<dyn Error>> {
        let abi = ABI::V9;
        let readable = self.readable.iter().copied().chain(READABLE.map(Path::new));
        let writable = self.writable.iter().copied().chain([Path::new("/dev/null")]);
        let status = Ruleset::default()
            .handle_access(AccessFs::from_all(abi))?
            .scope(Scope::from_all(abi))?
            .create()?
            .add_rules(path_beneath_rules(readable, AccessFs::from_read(abi)))?
            .add_rules(path_beneath_rules(writable, AccessFs::from_all(abi)))?
            .restrict_self()?;
        if status.ruleset == RulesetStatus::NotEnforced {
            Err("not enforced".into())
        } else {
            Ok(())
        }
    }
}
