// SPDX-License-Identifier: Apache-2.0
//! Prints each violation as soon as it is found.

use std::io::{self, IsTerminal};
use std::thread;

use cpa_core::Check;
use report::source::SourceMap;
use report::text::Printed;
use verifier::resources::stack_size;

use crate::args::Args;
use crate::ledger::Ledger;
use crate::output::{print_styled, style};

/// Whether violations are printed before the end of the run. A baseline tells only at the end which
/// violations are new, and a run that stops at the first violation has nothing to wait for.
pub(crate) fn is_wanted(args: &Args) -> bool {
    let is_text = !args.json && !args.sarif && !args.events && !args.quiet && args.dump.is_none();
    is_text
        && args.baseline.is_none()
        && args.since.is_none()
        && !args.stop_on_fail
        && args.input.spec.is_none()
}

/// Prints the diagnostics of some violated checks, and adds them to `printed`. After a failure,
/// `printed` is unchanged, so the final output has the diagnostics or reports the error.
pub(crate) fn print_violations(
    args: &Args,
    ledger: &Ledger,
    checks: &[&Check],
    printed: &mut Printed,
) {
    let mut extended = printed.clone();
    let explain = || {
        let sources = SourceMap::new(ledger.loaded.checked());
        let mut ledger = ledger.clone();
        crate::library::questions::raise(&mut ledger);
        let violated =
            checks.iter().filter(|check| !ledger.questioned_failures.contains_key(&check.id));
        let results = violated.map(|check| ledger.result(&sources, check, true));
        Vec::from_iter(results.flat_map(|result| extended.add(&result, style(args))))
    };
    // The replay of a path takes steps. On this thread they would count for the analysis, whose
    // results would then depend on the output format.
    let lines = thread::scope(|scope| {
        let builder = thread::Builder::new().stack_size(stack_size(1));
        builder.spawn_scoped(scope, explain).ok()?.join().ok()
    });
    let Some(lines) = lines else { return };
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
