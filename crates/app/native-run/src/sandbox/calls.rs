// SPDX-License-Identifier: Apache-2.0
//! The seccomp filters for what Landlock does not restrict.

use std::collections::BTreeMap;
use std::error::Error;

use seccompiler::SeccompCmpOp::{self, MaskedEq, Ne};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCondition, SeccompFilter, SeccompRule,
    sock_filter,
};

/// The architecture of 32-bit programs on x86, as seccomp names it.
const AUDIT_ARCH_I386: u32 = 0x4000_0003;
/// Their system calls `socketcall`, `sendmmsg`, `socket`, `socketpair` and `io_uring_setup`.
const DENIED_ON_I386: [u32; 5] = [102, 345, 359, 360, 425];
/// Their system calls `setpgid` and `setsid`.
const GROUPS_ON_I386: [u32; 2] = [57, 66];
/// The system calls of the ABI x32 have numbers from here.
const FIRST_OF_X32: u32 = 0x4000_0000;
/// The bits of the second argument of `socket` that are no flags.
const SOCKET_TYPE: u64 = 0xf;
/// The system calls of i386 that change the mode, the owner, the times or the extended attributes of a file.
const ATTRIBUTES_ON_I386: [u32; 21] = [
    15, 16, 30, 94, 95, 182, 198, 207, 212, 226, 227, 228, 235, 236, 237, 271, 298, 299, 306, 320,
    412,
];
/// `fchmodat2`, `setxattrat`, `removexattrat` and `file_setattr`, which have these numbers on every architecture.
const NEWER_ATTRIBUTE_CALLS: [u32; 4] = [452, 463, 466, 469];

/// The filters of a run. In a private network, its processes may have groups of their own.
pub(super) fn filters(has_private_network: bool) -> Result<Vec<BpfProgram>, Box<dyn Error>> {
    let mut filters = vec![ignore_changes_of_attributes()?];
    if !has_private_network {
        filters.extend([deny_network()?, stay_in_group()?]);
    }
    Ok(filters)
}

/// Makes each system call succeed without effect by which a process would outlive the run.
fn stay_in_group() -> Result<BpfProgram, Box<dyn Error>> {
    filter(
        [libc::SYS_setpgid, libc::SYS_setsid].map(|call| (call, Vec::new())).into(),
        &GROUPS_ON_I386,
        0,
    )
}

/// Makes each system call that would change the attributes of a file succeed without effect.
fn ignore_changes_of_attributes() -> Result<BpfProgram, Box<dyn Error>> {
    let mut calls = vec![
        libc::SYS_fchmod,
        libc::SYS_fchmodat,
        libc::SYS_fchown,
        libc::SYS_fchownat,
        libc::SYS_utimensat,
        libc::SYS_setxattr,
        libc::SYS_lsetxattr,
        libc::SYS_fsetxattr,
        libc::SYS_removexattr,
        libc::SYS_lremovexattr,
        libc::SYS_fremovexattr,
    ];
    #[cfg(target_arch = "x86_64")]
    calls.extend([
        libc::SYS_chmod,
        libc::SYS_chown,
        libc::SYS_lchown,
        libc::SYS_utime,
        libc::SYS_utimes,
        libc::SYS_futimesat,
    ]);
    calls.extend(NEWER_ATTRIBUTE_CALLS.map(i64::from));
    let rules = calls.into_iter().map(|call| (call, Vec::new())).collect();
    filter(rules, &[&ATTRIBUTES_ON_I386[..], &NEWER_ATTRIBUTE_CALLS].concat(), 0)
}

/// Makes each system call fail that could reach a network.
/// The program can create sockets, but cannot give them addresses.
fn deny_network() -> Result<BpfProgram, Box<dyn Error>> {
    let argument = |index, operator: SeccompCmpOp, value: u64| {
        SeccompCondition::new(index, SeccompCmpArgLen::Dword, operator, value)
    };
    let families = [libc::AF_UNIX, libc::AF_INET, libc::AF_INET6];
    let is_unusual = families.iter().map(|&family| argument(0, Ne, family as u64));
    let mut sockets = vec![SeccompRule::new(is_unusual.collect::<Result<_, _>>()?)?];
    // Raw sockets, and those of the obsolete type SOCK_PACKET, receive without an address.
    for kind in [libc::SOCK_RAW as u64, 10] {
        sockets.push(SeccompRule::new(vec![argument(1, MaskedEq(SOCKET_TYPE), kind)?])?);
    }
    let has_address = SeccompCondition::new(4, SeccompCmpArgLen::Qword, Ne, 0)?;
    let always = [
        libc::SYS_bind,
        libc::SYS_connect,
        libc::SYS_io_uring_setup,
        libc::SYS_listen,
        libc::SYS_sendmmsg,
        libc::SYS_sendmsg,
    ];
    let mut rules = BTreeMap::from(always.map(|call| (call, Vec::new())));
    rules.extend([
        (libc::SYS_socket, sockets),
        (libc::SYS_sendto, vec![SeccompRule::new(vec![has_address])?]),
    ]);
    filter(rules, &DENIED_ON_I386, libc::EACCES as u32)
}

/// Makes the native system calls that match `rules`, and those `of_i386`, end with an `error` number.
fn filter(
    rules: BTreeMap<i64, Vec<SeccompRule>>,
    of_i386: &[u32],
    error: u32,
) -> Result<BpfProgram, Box<dyn Error>> {
    let (refusal, architecture) = (SeccompAction::Errno(error), std::env::consts::ARCH.try_into()?);
    let native = SeccompFilter::new(rules, SeccompAction::Allow, refusal.clone(), architecture)?;
    Ok([other_abis(of_i386, refusal.into()), BpfProgram::try_from(native)?].concat())
}

/// The start of a filter that decides the system calls of i386 and x32. `seccompiler` knows neither.
fn other_abis(of_i386: &[u32], refusal: u32) -> BpfProgram {
    let instruction = |code: u32, k, jt: usize, jf: usize| sock_filter {
        code: code as u16,
        jt: jt as u8,
        jf: jf as u8,
        k,
    };
    let load = |offset| instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, offset, 0, 0);
    let skip = |test, value, if_true, if_false| {
        instruction(libc::BPF_JMP | test | libc::BPF_K, value, if_true, if_false)
    };
    let answer = |action| instruction(libc::BPF_RET | libc::BPF_K, action, 0, 0);
    let (number, architecture, count) = (0, 4, of_i386.len());
    let mut program = vec![
        load(number),
        skip(libc::BPF_JGE, FIRST_OF_X32, 0, 1),
        answer(refusal),
        load(architecture),
        skip(libc::BPF_JEQ, AUDIT_ARCH_I386, 0, count + 3),
        load(number),
    ];
    let tests = of_i386.iter().enumerate();
    program.extend(tests.map(|(index, &call)| skip(libc::BPF_JEQ, call, count - index, 0)));
    program.extend([answer(libc::SECCOMP_RET_ALLOW), answer(refusal)]);
    program
}
