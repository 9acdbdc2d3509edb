// SPDX-License-Identifier: Apache-2.0
//! Terminal output: results on standard output, diagnostics and progress on standard error.

use std::io;
use std::io::Write;

use anyhow::{Context, Result};
use indicatif::{ProgressBar, ProgressStyle};

use crate::units::show_rough;

/// Prints results. A closed pipe, as with `| head`, is not an error.
pub(crate) fn print(text: &str) -> Result<()> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => result.context("cannot write to standard output"),
    }
}

/// Prints a diagnostic, ignoring write errors.
pub(crate) fn note(text: &str) {
    let _ = writeln!(io::stderr(), "cpa-bench: {text}");
}

/// A progress bar on a terminal; elsewhere, a line after every fiftieth run.
pub(crate) struct Progress(ProgressBar);

impl Progress {
    pub(crate) fn new(total: usize) -> Self {
        let style = ProgressStyle::with_template("{bar:30} {msg}").expect("the template is valid");
        Self(ProgressBar::new(total as u64).with_style(style))
    }

    /// Counts a finished run and shows `status` with the estimated remaining time.
    pub(crate) fn advance(&self, status: &str) {
        let bar = &self.0;
        bar.inc(1);
        let (done, total) = (bar.position(), bar.length().unwrap_or(0));
        bar.set_message(format!("{done}/{total} done, {status}, {} left", show_rough(bar.eta())));
        if bar.is_hidden() && done.is_multiple_of(50) {
            note(&bar.message());
        }
    }

    /// Prints a permanent line above the bar.
    pub(crate) fn message(&self, text: &str) {
        self.0.suspend(|| note(text));
    }
}
