// SPDX-License-Identifier: Apache-2.0
//! The functions that describe and report errors. Standard error is not recorded, so only their accesses and
//! their exits matter.

use crate::call::{Call, Outcome};
use crate::host;
use crate::library::{Definition, function};
use crate::printf::Values;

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
        if call.argument(0) == 0 { Ok(0) } else { Ok(call.string_argument(0).map(|_| 0)?) }
    }),
    function("warn warnx", |call| report(call, 0, Values::Following)),
    function("vwarn vwarnx", |call| report(call, 0, Values::List)),
    function("err errx", |call| {
        report(call, 1, Values::Following).and_then(|_| call.exit(call.int(0)))
    }),
    function("verr verrx", |call| {
        report(call, 1, Values::List).and_then(|_| call.exit(call.int(0)))
    }),
    function("error", |call| gnu_error(call, 2)),
    function("error_at_line", |call| gnu_error(call, 4)),
    function("syslog", |call| report(call, 1, Values::Following)),
    function("vsyslog", |call| report(call, 1, Values::List)),
    function("openlog closelog setlogmask", |_| Ok(0)),
];

/// Simulates the printing of a diagnostic: formats the string in the argument at `position` so that
/// its accesses are checked, and discards the text. A null format is allowed.
fn report(call: &mut Call<'_>, position: usize, values: Values) -> Outcome {
    if call.argument(position) != 0 {
        call.format(position, values)?;
    }
    Ok(0)
}

fn gnu_error(call: &mut Call<'_>, format_position: usize) -> Outcome {
    report(call, format_position, Values::Following)?;
    let count = call.variable("error_message_count", 4)?.unwrap_or(0);
    call.set_variable("error_message_count", 4, count + 1)?;
    if call.int(0) == 0 { Ok(0) } else { call.exit(call.int(0)) }
}
