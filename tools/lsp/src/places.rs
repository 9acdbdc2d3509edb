// SPDX-License-Identifier: Apache-2.0
//! URIs and positions. The verifier counts bytes, and the protocol counts UTF-16 code units.

use std::path::{Path, PathBuf};

use lsp_types::Uri;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// The characters to escape in a path: all but `/` and the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The path in a URI; `None` unless the scheme is `file`.
pub(crate) fn path(uri: &Uri) -> Option<PathBuf> {
    let encoded = uri.as_str().strip_prefix("file://")?;
    Some(percent_decode_str(encoded).decode_utf8().ok()?.into_owned().into())
}

/// The URI of an absolute path.
pub(crate) fn uri(path: &Path) -> Option<Uri> {
    format!("file://{}", utf8_percent_encode(path.to_str()?, ESCAPED)).parse().ok()
}

/// Resolves symbolic links and `..`, since the editor and the compiler may name a file differently.
pub(crate) fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.into())
}

/// The lines of a file; none if the file cannot be read.
pub(crate) fn lines(file: &Path) -> Vec<String> {
    let bytes = std::fs::read(file).unwrap_or_default();
    String::from_utf8_lossy(&bytes).lines().map(String::from).collect()
}

/// The number of UTF-16 code units before a byte of a line.
pub(crate) fn character_of(line: &str, byte: usize) -> usize {
    line[..line.floor_char_boundary(byte)].encode_utf16().count()
}

/// The inverse of [`character_of`].
pub(crate) fn byte_of(line: &str, character: usize) -> usize {
    let mut bytes = line.char_indices().map(|(byte, _)| byte);
    bytes.find(|&byte| character_of(line, byte) >= character).unwrap_or(line.len())
}
