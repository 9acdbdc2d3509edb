// SPDX-License-Identifier: Apache-2.0
//! The functions that describe and report errors. The log of the system is not recorded.

use crate::call::{Call, Errno, Error, Outcome, unsupported};
use crate::host;
use crate::library::{Definition, function};
use crate::printf::Values;
use crate::streams::Standard;

/// The mask of `setlogmask` at the start, which has all priorities.
const ALL_PRIORITIES: i32 = 0xff;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("strerror", |call| Ok(call.constant_string(&host::error_message(call.int(0)))?)),
    function("strerror_r", |call| Ok(call.constant_string(&host::error_message(call.int(0)))?)),
    function("__xpg_strerror_r", |call| {
        let ([_, buffer, size], message) = (call.arguments(), host::error_message(call.int(0)));
        if size > 0 {
            call.write_string(buffer, &message[..message.len().min(size as usize - 1)])?;
        }
        Ok(if message.len() < size as usize { 0 } else { libc::ERANGE as u64 })
    }),
    function("strsignal", |call| Ok(call.constant_string(&host::signal_message(call.int(0)))?)),
    function("perror", |call| {
        let prefix = if call.argument(0) == 0 { Vec::new() } else { call.string_argument(0)? };
        let cause = call.errno()?;
        print_line(call, if prefix.is_empty() { Vec::new() } else { vec![prefix] }, Some(cause))
    })
    .repeatable(),
    function("warn", |call| warn_with_cause(call, 0, Values::Following)),
    function("vwarn", |call| warn_with_cause(call, 0, Values::List)),
    function("warnx", |call| warn(call, 0, Values::Following, None)),
    function("vwarnx", |call| warn(call, 0, Values::List, None)),
    function("err", |call| warn_with_cause(call, 1, Values::Following).and_then(|_| exit(call))),
    function("verr", |call| warn_with_cause(call, 1, Values::List).and_then(|_| exit(call))),
    function("errx", |call| warn(call, 1, Values::Following, None).and_then(|_| exit(call))),
    function("verrx", |call| warn(call, 1, Values::List, None).and_then(|_| exit(call))),
    function("error", |call| gnu_error(call, 2, &[])),
    function("error_at_line", |call| {
        if call.variable("error_one_per_line", 4)?.is_some_and(|value| value != 0) {
            return unsupported("a message that depends on 'error_one_per_line'");
        } else if call.argument(2) == 0 {
            return gnu_error(call, 4, &[]);
        }
        let (file, line) = (call.string_argument(2)?, format!(":{}", call.argument(3) as u32));
        gnu_error(call, 4, &[b":", &file[..], line.as_bytes()].concat())
    }),
    function("syslog", |call| message(call, 1, Values::Following).map(|_| 0)),
    function("vsyslog", |call| message(call, 1, Values::List).map(|_| 0)),
    // These concern only the log.
    function("openlog closelog", |_| Ok(0)),
    function("setlogmask", |call| {
        let earlier = call.libc.log_mask.unwrap_or(ALL_PRIORITIES);
        if call.int(0) != 0 {
            call.libc.log_mask = Some(call.int(0));
        }
        Ok(earlier as u64)
    }),
];

/// Ends the process with the status in the first argument.
fn exit(call: &mut Call<'_>) -> Outcome {
    call.exit(call.int(0))
}

/// The text for the format in the argument at `position`; `None` if that is null.
fn message(call: &mut Call<'_>, position: usize, values: Values) -> Outcome<Option<Vec<u8>>> {
    if call.argument(position) == 0 { Ok(None) } else { call.format(position, values).map(Some) }
}

/// Writes `parts` and the description of a `cause` to `stderr`, with colons between them. The caller
/// is not told if that fails.
pub(crate) fn print_line(
    call: &mut Call<'_>,
    mut parts: Vec<Vec<u8>>,
    cause: Option<Errno>,
) -> Outcome {
    parts.extend(cause.map(|Errno(number)| host::error_message(number)));
    let mut line = parts.join(&b": "[..]);
    line.push(b'\n');
    let stream = call.standard(Standard::Error)?;
    match call.put(stream, &line) {
        Ok(()) | Err(Error::Errno(_)) => Ok(0),
        Err(stop) => Err(stop),
    }
}

/// The name under which the program was started.
fn program_name(call: &Call<'_>) -> Vec<u8> {
    call.libc.case.arguments.first().map(|name| name.to_vec()).unwrap_or_default()
}

/// Prints a message of `<err.h>`, whose format is the argument at `position`.
fn warn(call: &mut Call<'_>, position: usize, values: Values, cause: Option<Errno>) -> Outcome {
    let path = program_name(call);
    let mut parts = vec![path.rsplit(|&byte| byte == b'/').next().unwrap_or_default().to_vec()];
    parts.extend(message(call, position, values)?);
    print_line(call, parts, cause)
}

fn warn_with_cause(call: &mut Call<'_>, position: usize, values: Values) -> Outcome {
    let cause = call.errno()?;
    warn(call, position, values, Some(cause))
}

/// Implements `error`. The text `place` follows the name of the program.
fn gnu_error(call: &mut Call<'_>, format_position: usize, place: &[u8]) -> Outcome {
    call.flush_before_message()?;
    let mut parts = Vec::new();
    if let Some(print_name @ 1..) = call.variable("error_print_progname", 8)? {
        call.call_back(print_name, &[])?;
        parts.extend(place.strip_prefix(b":").map(<[u8]>::to_vec));
    } else {
        parts.push([&program_name(call)[..], place].concat());
    }
    parts.extend(message(call, format_position, Values::Following)?);
    let cause = (call.int(1) != 0).then_some(Errno(call.int(1)));
    print_line(call, parts, cause)?;
    let count = call.variable("error_message_count", 4)?.unwrap_or(0);
    call.set_variable("error_message_count", 4, count + 1)?;
    if call.int(0) == 0 { Ok(0) } else { exit(call) }
}
