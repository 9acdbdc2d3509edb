// SPDX-License-Identifier: Apache-2.0
//! The kinds of outputs, by how an earlier output is told from a file of the user.

use std::io;
use std::path::Path;

use sha2::{Digest, Sha256};

use crate::read::{MAX_TEXT_BYTES, read_bytes, text_of};

/// The text of a seal, before its checksum.
const SEAL: &str =
    "Written by cpa-tools, which does not replace this file once it is edited. Checksum: ";
/// The hexadecimal digits of a checksum.
const CHECKSUM_DIGITS: usize = 16;

/// What an output may replace, besides an empty file.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// A file that is written for the user to edit. It replaces nothing.
    Editable,
    /// Text that a user might edit. Its last line is a comment with a checksum, the *seal*, and it
    /// replaces a file whose seal is intact.
    Sealed {
        /// The text before and after a comment.
        comment: [&'static str; 2],
    },
    /// A document for programs. It replaces a text that this function recognises as an earlier one.
    Document(fn(&str) -> bool),
    /// Any bytes. A hidden file in the folder lists the checksum, and it replaces a file that has
    /// the listed checksum.
    Listed,
}

impl Kind {
    /// Sealed C code.
    pub const C: Self = Self::Sealed { comment: ["/* ", " */"] };
    /// Sealed text in which `#` begins a comment.
    pub const SCRIPT: Self = Self::Sealed { comment: ["# ", ""] };
    /// Sealed XML or HTML.
    pub const MARKUP: Self = Self::Sealed { comment: ["<!-- ", " -->"] };

    /// The line that is appended to the `contents` of a file.
    pub(crate) fn seal(self, contents: &[u8]) -> String {
        let Self::Sealed { comment: [open, close] } = self else { return String::new() };
        let text = contents.trim_ascii_end();
        let start = if contents.is_empty() || contents.ends_with(b"\n") { "" } else { "\n" };
        format!("{start}{open}{SEAL}{}{close}\n", checksum(Sha256::new_with_prefix(text)))
    }

    /// Whether the contents of the file at `path` show that it is an earlier output.
    pub(crate) fn recognises(self, path: &Path) -> io::Result<bool> {
        let read = || read_bytes(path, MAX_TEXT_BYTES).map_err(|error| error.cause);
        Ok(match self {
            Self::Editable | Self::Listed => false,
            Self::Document(is_earlier) => is_earlier(&text_of(&read()?)),
            Self::Sealed { .. } => {
                let bytes = read()?;
                let end = bytes.trim_ascii_end().iter().rposition(|&byte| byte == b'\n');
                let (contents, seal) = bytes.split_at(end.map_or(0, |at| at + 1));
                // An option may write several formats, each with comments of its own.
                let words = |line: &[u8]| {
                    Vec::from_iter(line.iter().copied().filter(u8::is_ascii_alphanumeric))
                };
                words(self.seal(contents).as_bytes()) == words(seal)
            }
        })
    }
}

/// The checksum of all that `hasher` has been given.
pub(crate) fn checksum(hasher: Sha256) -> String {
    hasher.finalize()[..CHECKSUM_DIGITS / 2].iter().map(|byte| format!("{byte:02x}")).collect()
}
