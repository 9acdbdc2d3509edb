// SPDX-License-Identifier: Apache-2.0
//! Standard output and standard error.
//!
//! A reader that has closed its pipe, as `head` does, wants no more text. That is no error: the
//! command still writes its files, and ends with its usual exit code.

use std::io::{self, BufWriter, Write};

use plain_text::for_terminal;

/// The bytes that are written at once.
const BUFFER: usize = 1 << 16;

/// Prints `text` for a reader, [without control sequences](for_terminal).
///
/// # Errors
/// A message if standard output is a file that cannot be written.
pub fn print(text: &str) -> Result<(), String> {
    print_verbatim(|out| out.write_all(for_terminal(text).as_bytes()))
}

/// Prints what `write` writes: a document for another program, or text with our own colours.
///
/// # Errors
/// As for [`print`].
pub fn print_verbatim(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), String> {
    let mut out = BufWriter::with_capacity(BUFFER, io::stdout().lock());
    match write(&mut out).and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(format!("cannot write to standard output: {error}"))
        }
        _ => Ok(()),
    }
}

/// Prints a message and a line break on standard error, [without control sequences](for_terminal).
pub fn say(message: &str) {
    say_verbatim(&format!("{}\n", for_terminal(message)));
}

/// Like [`say`], for a warning.
pub fn warn(message: impl AsRef<str>) {
    say(&format!("Warning: {}", message.as_ref()));
}

/// Prints `text` with our own control sequences on standard error.
pub fn say_verbatim(text: &str) {
    // There is no other place to report a failure.
    let _ = io::stderr().write_all(text.as_bytes());
}
