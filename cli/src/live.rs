// SPDX-License-Identifier: Apache-2.0
//! Prints each violation as soon as it is found, if all are to be explained.

use std::io::{self, IsTerminal};

use report::checks::CheckResult;
use report::text::Printed;
use session::Request;

use crate::args::Args;
use crate::output::{print_styled, style};

/// Whether violations are printed before the end of the run. Only the end tells which is the worst, or which
/// are new against a baseline, and a run that stops at the first violation has nothing to wait for.
pub(crate) fn is_wanted(args: &Args, request: &Request) -> bool {
    let is_text =
        !args.json && !args.sarif && !args.events && !args.quiet && request.dump.is_none();
    is_text
        && style(args).lists_open()
        && request.baseline.is_none()
        && request.since.is_none()
        && !request.stop_on_fail
        && request.input.spec.is_none()
}

/// Prints the diagnostics of some violated checks, and adds them to `printed`. After a failure,
/// `printed` is unchanged, so the final output has the diagnostics or reports the error.
pub(crate) fn print_violations(args: &Args, results: &[CheckResult], printed: &mut Printed) {
    let mut extended = printed.clone();
    let lines = Vec::from_iter(results.iter().flat_map(|result| extended.add(result, style(args))));
    // The lock keeps the status line from being drawn in between. The watchdog must not wait for it
    // while a pipe is full.
    let _status_line = io::stdout().is_terminal().then(|| io::stderr().lock());
    if io::stderr().is_terminal() {
        file_io::console::say_verbatim("\r\x1b[K");
    }
    if lines.is_empty() || print_styled(&lines, style(args)).is_ok() {
        *printed = extended;
    }
}
