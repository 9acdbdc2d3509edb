// SPDX-License-Identifier: Apache-2.0
//! The system calls that give a process input.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use crate::ptrace::{Pid, SystemCall};
use crate::run::Run;

/// The size of a `struct iovec`, and the offset of the member that points to them in a `struct msghdr`.
const VECTOR_SIZE: u64 = 16;
const VECTORS_IN_MESSAGE: u64 = 16;

/// Copies the files that `call` is about to look at.
pub(crate) fn before(run: &mut Run<'_>, pid: Pid, SystemCall { number, arguments }: SystemCall) {
    let (directory, address) = match number {
        libc::SYS_openat
        | libc::SYS_openat2
        | libc::SYS_newfstatat
        | libc::SYS_statx
        | libc::SYS_faccessat
        | libc::SYS_faccessat2
        | libc::SYS_mkdirat
        | libc::SYS_unlinkat => (arguments[0] as i32, arguments[1]),
        libc::SYS_chdir => (libc::AT_FDCWD, arguments[0]),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_open
        | libc::SYS_creat
        | libc::SYS_stat
        | libc::SYS_lstat
        | libc::SYS_access
        | libc::SYS_mkdir
        | libc::SYS_rename
        | libc::SYS_unlink => (libc::AT_FDCWD, arguments[0]),
        libc::SYS_getdents64 => {
            let entries = open_file(pid, arguments[0] as i32).and_then(|it| fs::read_dir(it).ok());
            for path in entries.into_iter().flatten().flatten().map(|entry| entry.path()) {
                if !run.filter.is_private(&path) {
                    run.look_at(&path);
                }
            }
            return;
        }
        _ => return,
    };
    let bytes = pid.read(address, libc::PATH_MAX as u64);
    if let Some(name @ [_, ..]) = bytes.split(|&byte| byte == 0).next()
        && let Some(directory) = open_file(pid, directory)
    {
        run.look_at(&directory.join(OsStr::from_bytes(name)));
    }
}

/// Copies the bytes that a successful `call` has read from standard input or from a client.
pub(crate) fn after(run: &mut Run<'_>, pid: Pid, call: SystemCall, result: u64) {
    let [descriptor, address, ..] = call.arguments;
    let peeks = |position: usize| call.arguments[position] as i32 & libc::MSG_PEEK != 0;
    let mut receive = |read: &dyn Fn() -> Vec<u8>| {
        if let Some(channel) = open_file(pid, descriptor as i32) {
            run.receive(&channel, read);
        }
    };
    match call.number {
        libc::SYS_read => receive(&|| pid.read(address, result)),
        libc::SYS_recvfrom if !peeks(3) => receive(&|| pid.read(address, result)),
        libc::SYS_readv => receive(&|| gather(pid, address, result)),
        libc::SYS_recvmsg if !peeks(2) => {
            receive(&|| gather(pid, word(pid, address + VECTORS_IN_MESSAGE), result));
        }
        libc::SYS_write | libc::SYS_writev | libc::SYS_sendto | libc::SYS_sendmsg => {
            if let Some(channel) = open_file(pid, descriptor as i32) {
                run.answer(&channel);
            }
        }
        libc::SYS_accept | libc::SYS_accept4 => run.add_channel(open_file(pid, result as i32)),
        libc::SYS_bind => run.add_channel(open_file(pid, descriptor as i32)),
        _ => {}
    }
}

/// What a descriptor refers to: a path, or a name such as `pipe:[7]`.
pub(crate) fn open_file(pid: Pid, descriptor: i32) -> Option<PathBuf> {
    let name = if descriptor == libc::AT_FDCWD { "cwd".into() } else { format!("fd/{descriptor}") };
    fs::read_link(pid.entry(&name)).ok()
}

fn word(pid: Pid, address: u64) -> u64 {
    pid.read(address, 8).try_into().map_or(0, u64::from_ne_bytes)
}

/// The first `size` bytes of the buffers that an array of `struct iovec` describes.
fn gather(pid: Pid, vectors: u64, size: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    for vector in (0..libc::UIO_MAXIOV as u64).map(|index| vectors + index * VECTOR_SIZE) {
        let missing = size - bytes.len() as u64;
        if missing == 0 {
            break;
        }
        bytes.extend(pid.read(word(pid, vector), word(pid, vector + 8).min(missing)));
    }
    bytes
}
