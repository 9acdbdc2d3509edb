// SPDX-License-Identifier: Apache-2.0
//! The confinement.
//!
//! A seccomp filter lists the permitted system calls. None of them changes a file, or concerns a
//! network or another process; each other one raises `SIGSYS` and has no effect. While the libraries
//! are loaded and their constructors run, files may be opened for reading, and Landlock limits that to
//! the folders of libraries. A second filter then takes this right away too.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use landlock::{
    ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetStatus,
    path_beneath_rules,
};
use seccompiler::SeccompCmpOp::{self, Eq, MaskedEq};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCondition, SeccompFilter, SeccompRule,
    TargetArch,
};

use super::{REPLIES, REQUESTS};

type Refusal = Box<dyn std::error::Error>;

/// What the dynamic linker reads.
const SYSTEM_LIBRARIES: [&str; 4] = ["/usr", "/lib", "/lib64", "/etc/ld.so.cache"];
/// The size of the address space in bytes.
const MAX_MEMORY: u64 = 3 << 30;
/// The fifth argument of the helper's own calls on its memory, which tells them from those of a
/// library. It is no secret: these calls are harmless.
pub(super) const OWN_CALL: u64 = 0x6f77_6e21;

/// Drops what the helper has inherited, limits its resources, and ties its life to its parent's.
pub(super) fn detach() -> io::Result<()> {
    let limit = |value| libc::rlimit { rlim_cur: value, rlim_max: value };
    // SAFETY: nothing owns a descriptor yet, and the calls only read the limits.
    let is_done = unsafe {
        // These two fail only if the inherited hard limits are lower.
        libc::setrlimit(libc::RLIMIT_NOFILE, &limit(REPLIES as u64 + 1));
        libc::setrlimit(libc::RLIMIT_AS, &limit(MAX_MEMORY));
        libc::setrlimit(libc::RLIMIT_CORE, &limit(0)) == 0
            && libc::prctl(libc::PR_SET_DUMPABLE, 0_u64) == 0
            && libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL as u64) == 0
            && libc::dup2(libc::STDIN_FILENO, REQUESTS) == REQUESTS
            && libc::dup2(libc::STDOUT_FILENO, REPLIES) == REPLIES
    };
    if is_done { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// Closes all descriptors but those for messages.
pub(super) fn close_inherited() -> Result<(), Refusal> {
    for (first, last) in [(0, REQUESTS - 1), (REPLIES + 1, i32::MAX)] {
        // SAFETY: nothing owns one of these descriptors.
        if unsafe { libc::syscall(libc::SYS_close_range, first, last, 0) } != 0 {
            return Err(io::Error::last_os_error().into());
        }
    }
    Ok(())
}

/// Permits no more than loading libraries, from the system and from `folders`.
pub(super) fn confine_for_loading(folders: &[PathBuf]) -> Result<(), Refusal> {
    let readable = SYSTEM_LIBRARIES.map(PathBuf::from).into_iter().chain(folders.iter().cloned());
    let status = Ruleset::default()
        .handle_access(AccessFs::from_all(ABI::V1))?
        .create()?
        .add_rules(path_beneath_rules(readable, AccessFs::ReadFile))?
        .restrict_self()?;
    if status.ruleset != RulesetStatus::FullyEnforced {
        return Err("it lacks Landlock".into());
    }
    let mut permitted = permitted_for_calls()?;
    let fixed = libc::MAP_FIXED as u64;
    permitted.extend([
        (libc::SYS_openat, only_if(2, MaskedEq(!libc::O_CLOEXEC as u32 as u64), 0)?),
        (libc::SYS_mmap, only_if(3, MaskedEq(fixed), fixed)?),
        (libc::SYS_prctl, only_if(0, Eq, libc::PR_SET_NO_NEW_PRIVS as u64)?),
        // A further filter can only forbid more.
        (libc::SYS_seccomp, only_if(1, Eq, 0)?),
    ]);
    let unconditional = [
        libc::SYS_read,
        libc::SYS_pread64,
        libc::SYS_fstat,
        libc::SYS_newfstatat,
        libc::SYS_close,
        libc::SYS_mprotect,
        libc::SYS_munmap,
    ];
    permitted.extend(unconditional.map(|number| (number, Vec::new())));
    filter(permitted)
}

/// Permits no more than messages, and changes of the helper's own memory.
pub(super) fn confine_for_calls() -> Result<(), Refusal> {
    filter(permitted_for_calls()?)
}

fn permitted_for_calls() -> Result<BTreeMap<i64, Vec<SeccompRule>>, Refusal> {
    Ok(BTreeMap::from([
        (libc::SYS_read, only_if(0, Eq, REQUESTS as u64)?),
        (libc::SYS_write, only_if(0, Eq, REPLIES as u64)?),
        (libc::SYS_mmap, only_if(4, Eq, OWN_CALL)?),
        (libc::SYS_munmap, only_if(4, Eq, OWN_CALL)?),
        (libc::SYS_mprotect, only_if(4, Eq, OWN_CALL)?),
        (libc::SYS_arch_prctl, only_if(0, Eq, super::threads::ARCH_SET_FS)?),
        (libc::SYS_rt_sigreturn, Vec::new()),
        (libc::SYS_exit, Vec::new()),
    ]))
}

/// The rules for a system call whose `int` argument at `position` must pass a test.
fn only_if(position: u8, test: SeccompCmpOp, value: u64) -> Result<Vec<SeccompRule>, Refusal> {
    let condition = SeccompCondition::new(position, SeccompCmpArgLen::Dword, test, value)?;
    Ok(vec![SeccompRule::new(vec![condition])?])
}

fn filter(permitted: BTreeMap<i64, Vec<SeccompRule>>) -> Result<(), Refusal> {
    let filter = SeccompFilter::new(
        permitted,
        SeccompAction::Trap,
        SeccompAction::Allow,
        TargetArch::x86_64,
    )?;
    Ok(seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?)
}
