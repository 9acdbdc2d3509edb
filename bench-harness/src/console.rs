// SPDX-License-Identifier: Apache-2.0
//! Terminal output: results on standard output, diagnostics and progress on standard error.

use anyhow::{Error, Result};
use file_io::console;
use indicatif::{ProgressBar, ProgressStyle};
use plain_text::one_line;

use crate::units::show_rough;

/// Prints results. A closed pipe, as with `| head`, is not an error.
pub(crate) fn print(text: &str) -> Result<()> {
    console::print(text).map_err(Error::msg)
}

/// Prints a document for another program, in which the text is escaped already.
pub(crate) fn print_document(text: &str) -> Result<()> {
    console::print_verbatim(|out| out.write_all(text.as_bytes())).map_err(Error::msg)
}

/// Prints a diagnostic on one line, ignoring write errors.
pub(crate) fn note(text: &str) {
    console::say(&format!("cpa-bench: {}", one_line(text)));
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
