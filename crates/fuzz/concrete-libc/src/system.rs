// SPDX-License-Identifier: Apache-2.0
//! The properties of the system.

use crate::call::{Call, Outcome, error, unsupported};
use crate::descriptors::PAGE_SIZE;
use crate::library::{Definition, function};
use crate::time::processor_time;

/// The number of the first process.
pub(crate) const PROCESS_ID: u64 = 4242;
pub(crate) const HOST_NAME: &[u8] = b"localhost";
/// The most bytes that one call of `getentropy` yields.
const MAX_ENTROPY: u64 = 256;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("gethostname", |call| {
        if call.argument(1) <= HOST_NAME.len() as u64 {
            call.machine.memory.write(call.argument(0), &HOST_NAME[..call.argument(1) as usize])?;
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
        libc::_SC_GETPW_R_SIZE_MAX | libc::_SC_GETGR_R_SIZE_MAX | libc::_SC_IOV_MAX => Ok(1024),
        libc::_SC_HOST_NAME_MAX => Ok(64),
        libc::_SC_NGROUPS_MAX => Ok(1 << 16),
        libc::_SC_NPROCESSORS_CONF | libc::_SC_NPROCESSORS_ONLN => Ok(1),
        libc::_SC_THREAD_THREADS_MAX => Ok(crate::call::MINUS_ONE),
        _ if !call.libc.task.is_pinned => call.call_glibc("sysconf", call.arguments),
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
    function("getrandom", |call| match call.int(2) {
        // `GRND_INSECURE` excludes `GRND_RANDOM`.
        0..=5 => random_bytes(call).map(|()| call.argument(1)),
        _ => error(libc::EINVAL),
    }),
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
