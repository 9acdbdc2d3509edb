// SPDX-License-Identifier: Apache-2.0
//! Confines a compiled program of `--confirm`.
//!
//! Landlock lets it change only its temporary folder, and read only that and the system's files.
//! Filters of seccomp keep it from every network, from changing the attributes of files, and from
//! leaving its process group.

mod calls;

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use landlock::{
    ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreated, RulesetCreatedAttr, RulesetStatus,
    Scope, path_beneath_rules,
};
use rustix::thread::{CapabilitySet, CapabilitySets, capabilities, set_capabilities};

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
    /// The size of its stack in bytes, unless it inherits the limit of the verifier.
    pub(crate) stack_size: Option<u64>,
}

/// The size that the stack must have for a run that is to show a `fault`, if that matters.
pub(crate) fn stack_size(fault: Option<cfa::Fault>, options: &cfa::Options) -> Option<u64> {
    cfa_stack::process_size(options).filter(|_| fault == Some(cfa::Fault::StackOverflow))
}

impl Sandbox<'_> {
    /// Makes `command` confine itself when it starts. A confined thread of the verifier would let
    /// it read the verifier's environment in `/proc`.
    #[allow(unsafe_code)]
    pub(crate) fn confine(&self, command: &mut Command) -> Result<(), String> {
        let mut ruleset =
            Some(self.ruleset().ok_or("the kernel lacks Landlock, which confines the run")?);
        let filters = calls::filters(self.has_private_network)
            .map_err(|error| format!("seccomp cannot confine the run: {error}"))?;
        let stack = self.stack_size.map(|bytes| libc::rlimit { rlim_cur: bytes, rlim_max: bytes });
        let restrict = move || {
            // SAFETY: the argument points to a limit.
            if stack
                .is_some_and(|limit| unsafe { libc::setrlimit(libc::RLIMIT_STACK, &limit) } != 0)
            {
                return Err(io::Error::last_os_error());
            }
            drop_capabilities()?;
            let status = ruleset.take().and_then(|it| it.restrict_self().ok());
            let is_confined = status.is_some_and(|it| it.ruleset != RulesetStatus::NotEnforced)
                && filters.iter().all(|filter| seccompiler::apply_filter(filter).is_ok());
            if is_confined { Ok(()) } else { Err(io::Error::from_raw_os_error(libc::ENOSYS)) }
        };
        // SAFETY: the closure only makes system calls. It takes no lock, and allocates no memory.
        unsafe { command.pre_exec(restrict) };
        Ok(())
    }

    /// `None` if the kernel cannot enforce it.
    fn ruleset(&self) -> Option<RulesetCreated> {
        let abi = ABI::V9;
        let readable = self.readable.iter().copied().chain(READABLE.map(Path::new));
        let writable = self.writable.iter().copied().chain([Path::new("/dev/null")]);
        let create = || {
            Ruleset::default()
                .handle_access(AccessFs::from_all(abi))?
                .scope(Scope::from_all(abi))?
                .create()?
                .add_rules(path_beneath_rules(readable, AccessFs::from_read(abi)))?
                .add_rules(path_beneath_rules(writable, AccessFs::from_all(abi)))
        };
        let ruleset = create().ok()?;
        Option::<OwnedFd>::from(ruleset.try_clone().ok()?).map(|_| ruleset)
    }
}

/// Gives up the rights of root, with which Landlock would not keep a run from reading other processes.
/// It keeps the access to files, and what it needs to make a private network.
fn drop_capabilities() -> io::Result<()> {
    let kept =
        CapabilitySet::DAC_OVERRIDE | CapabilitySet::DAC_READ_SEARCH | CapabilitySet::SETFCAP;
    let permitted = capabilities(None)?.permitted & kept;
    let sets =
        CapabilitySets { effective: permitted, permitted, inheritable: CapabilitySet::empty() };
    Ok(set_capabilities(None, sets)?)
}
