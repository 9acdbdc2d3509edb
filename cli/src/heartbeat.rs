// SPDX-License-Identifier: Apache-2.0
//! The progress line.

use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};

use file_io::console::{say, say_verbatim};
use plain_text::one_line;
use session::Session;
use verifier::resources::memory_used;

use crate::args::Args;

/// Prints the progress line periodically: twice a second on a terminal, otherwise every 60 s (10 s
/// with `--verbose`).
pub(crate) struct Heartbeat {
    terminal: bool,
    active: bool,
    pause: Duration,
    last: Instant,
    shown: bool,
}

impl Heartbeat {
    pub(crate) fn new(args: &Args) -> Self {
        let terminal = io::stderr().is_terminal();
        let pause = match (terminal, args.verbose) {
            (true, _) => Duration::from_millis(500),
            (false, true) => Duration::from_secs(10),
            (false, false) => Duration::from_secs(60),
        };
        Self { terminal, active: !args.quiet, pause, last: Instant::now(), shown: false }
    }

    pub(crate) fn beat(&mut self, session: &Session) {
        if !self.active || self.last.elapsed() < self.pause {
            return;
        }
        self.last = Instant::now();
        let (text, time) = (session.status_line(), session.elapsed());
        let memory = memory_used().unwrap_or(0) / 1_000_000;
        let line = format!("[{:>5.0} s, {memory} MB] {text}", time.as_secs_f64());
        if self.terminal {
            // A wrapped line could not be erased.
            let width = rustix::termios::tcgetwinsize(io::stderr())
                .map_or(0, |size| usize::from(size.ws_col));
            let most = if width > 1 { width - 1 } else { usize::MAX };
            let line: String = one_line(&line).chars().take(most).collect();
            say_verbatim(&format!("\r\x1b[K{line}"));
            self.shown = true;
        } else {
            say(&line);
        }
    }

    /// Removes the line from the terminal.
    pub(crate) fn erase(&mut self) {
        if std::mem::take(&mut self.shown) {
            say_verbatim("\r\x1b[K");
        }
    }
}
