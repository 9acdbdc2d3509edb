// SPDX-License-Identifier: Apache-2.0
//! The identity of the process and the properties of the system. It has one user, who is not root.

use cfa_vm::Address;

use crate::call::{Call, Outcome, error, unsupported};
use crate::descriptors::PAGE_SIZE;
use crate::file_system::HOME;
use crate::library::{Definition, function};
use crate::time::processor_time;

/// The user ID and group ID of the simulated process.
pub(crate) const USER_ID: u64 = 1000;
pub(crate) const PROCESS_ID: u64 = 4242;
const USER_NAME: &[u8] = b"user";
const HOST_NAME: &[u8] = b"localhost";
/// The most bytes that one call of `getentropy` yields.
const MAX_ENTROPY: u64 = 256;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("getuid geteuid getgid getegid", |_| Ok(USER_ID)),
    function("setuid seteuid setgid setegid", |call| {
        if u64::from(call.argument(0) as u32) == USER_ID { Ok(0) } else { error(libc::EPERM) }
    }),
    function("getpid getpgrp", |_| Ok(PROCESS_ID)),
    function("getpgid getsid", |call| match call.int(0) as u64 {
        0 | PROCESS_ID => Ok(PROCESS_ID),
        _ => unsupported("the group or session of another process"),
    }),
    function("getppid", |_| Ok(PROCESS_ID - 1)),
    // The user has no further groups.
    function("getgroups", |call| if call.int(0) < 0 { error(libc::EINVAL) } else { Ok(0) }),
    function("wait waitpid wait3 wait4", |_| error(libc::ECHILD)),
    function("getlogin", |call| Ok(call.constant_string(USER_NAME)?)),
    function("getpwuid", |call| user(call, u64::from(call.argument(0) as u32) == USER_ID)),
    function("getpwnam", |call| {
        let exists = call.string(call.argument(0))? == USER_NAME;
        user(call, exists)
    }),
    function("getgrgid", |call| group(call, u64::from(call.argument(0) as u32) == USER_ID)),
    function("getgrnam", |call| {
        let exists = call.string(call.argument(0))? == USER_NAME;
        group(call, exists)
    }),
    // Only `getpwent` and `getgrent` could tell, and they end a run.
    function("setpwent endpwent setgrent endgrent", |_| Ok(0)),
    function("gethostname", |call| {
        if call.argument(1) <= HOST_NAME.len() as u64 {
            return error(libc::ENAMETOOLONG);
        }
        Ok(call.write_string(call.argument(0), HOST_NAME).map(|()| 0)?)
    }),
    function("uname", uname),
    function("getpagesize", |_| Ok(PAGE_SIZE)),
    function("sysconf", |call| match call.int(0) {
        libc::_SC_PAGESIZE => Ok(PAGE_SIZE),
        libc::_SC_CLK_TCK => Ok(100),
        libc::_SC_OPEN_MAX => Ok(call.libc.descriptors.limit()),
        libc::_SC_ARG_MAX => Ok(2 << 20),
        libc::_SC_LINE_MAX => Ok(2048),
        libc::_SC_NPROCESSORS_CONF | libc::_SC_NPROCESSORS_ONLN => Ok(1),
        _ => unsupported("this property of 'sysconf'"),
    }),
    function("pathconf fpathconf", |call| match call.int(1) {
        libc::_PC_NAME_MAX => Ok(255),
        libc::_PC_PATH_MAX => Ok(4096),
        _ => unsupported("this property of 'pathconf'"),
    }),
    function("getrusage", |call| {
        let microseconds = match call.int(0) {
            libc::RUSAGE_SELF | libc::RUSAGE_THREAD => processor_time(call)? / 1000,
            libc::RUSAGE_CHILDREN => 0,
            _ => return error(libc::EINVAL),
        };
        call.machine.memory.fill(call.argument(1), 0, 144)?;
        call.store_words(call.argument(1), &[microseconds / 1_000_000, microseconds % 1_000_000])?;
        Ok(0)
    }),
    function("getrandom", |call| random_bytes(call).map(|()| call.argument(1))),
    function("getentropy", |call| {
        if call.argument(1) > MAX_ENTROPY {
            error(libc::EIO)
        } else {
            random_bytes(call).map(|()| 0)
        }
    }),
    function("arc4random_buf", |call| random_bytes(call).map(|()| 0)),
    function("arc4random", |call| Ok(call.libc.nonce().wrapping_mul(0x9e37_79b9))),
];

/// The `struct passwd` of the user, or a null pointer.
fn user(call: &mut Call<'_>, exists: bool) -> Outcome {
    if !exists {
        return Ok(0);
    }
    let [name, password, home, shell] = strings(call, [USER_NAME, b"x", HOME, b"/bin/sh"])?;
    let entry = call.static_object("the entry of a user", 48)?;
    call.store_words(entry, &[name, password, USER_ID | USER_ID << 32, name, home, shell])?;
    Ok(entry)
}

/// The `struct group` of the user's group, which lists no members; a null pointer unless the group
/// `exists`.
fn group(call: &mut Call<'_>, exists: bool) -> Outcome {
    if !exists {
        return Ok(0);
    }
    let ([name, password], members) =
        (strings(call, [USER_NAME, b"x"])?, call.static_object("the members of a group", 8)?);
    let entry = call.static_object("the entry of a group", 32)?;
    call.store_words(entry, &[name, password, USER_ID, members])?;
    Ok(entry)
}

fn strings<const N: usize>(call: &mut Call<'_>, texts: [&[u8]; N]) -> Outcome<[Address; N]> {
    let mut addresses = [0; N];
    for (address, text) in addresses.iter_mut().zip(texts) {
        *address = call.create_string("a string of the library", text)?;
    }
    Ok(addresses)
}

fn uname(call: &mut Call<'_>) -> Outcome {
    const FIELD_SIZE: u64 = 65;
    let fields: [&[u8]; 6] = [b"Linux", HOST_NAME, b"6.1.0", b"#1", b"x86_64", b"(none)"];
    call.machine.memory.fill(call.argument(0), 0, 6 * FIELD_SIZE)?;
    for (position, text) in (0..).zip(fields) {
        call.write_string(call.argument(0) + position * FIELD_SIZE, text)?;
    }
    Ok(0)
}

fn random_bytes(call: &mut Call<'_>) -> Outcome<()> {
    let ([buffer, size], seed) = (call.arguments(), call.libc.nonce());
    for (position, byte) in (seed..).zip(call.machine.memory.bytes_mut(buffer, size)?) {
        *byte = (position.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as u8;
    }
    Ok(())
}
