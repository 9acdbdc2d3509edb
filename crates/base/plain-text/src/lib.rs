// SPDX-License-Identifier: Apache-2.0
//! Converts between bytes and text without loss, and keeps text from being read as code.
//!
//! Sources and paths need not be UTF-8, so the tools hold them as *lossless text*: a `String` from
//! which [`encode`] and [`to_path`] restore the bytes. Each function that prepares text for a reader
//! accepts lossless text, and shows a byte that is not UTF-8 as its letter in Latin-1.
//!
//! ```
//! let name = plain_text::decode(b"m\xfcller\n.c");
//! assert_eq!(plain_text::encode(&name), b"m\xfcller\n.c");
//! assert_eq!(plain_text::one_line(&name), "müller\\n.c");
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `encoding` | lossless text |
//! | `terminal` | text for a terminal or the log of a build server |
//! | `embedding` | text within C, XML and CSV |

mod embedding;
mod encoding;
mod terminal;

pub use embedding::{c_comment, c_string, csv_cell, from_c_string, xml_characters};
pub use encoding::{decode, encode, from_os, readable, to_os, to_path};
pub use terminal::{for_terminal, one_line};
