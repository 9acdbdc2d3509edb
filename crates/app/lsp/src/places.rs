// SPDX-License-Identifier: Apache-2.0
//! URIs and positions. The verifier counts characters, and the protocol counts UTF-16 code units.

use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

use lsp_types::Uri;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use plain_text::readable;

/// The characters to escape in a path: all but `/` and the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The path in a URI; `None` unless the scheme is `file`.
pub(crate) fn path(uri: &Uri) -> Option<PathBuf> {
    let encoded = uri.as_str().strip_prefix("file://")?;
    Some(OsString::from_vec(percent_decode_str(encoded).collect()).into())
}

/// The URI of an absolute path.
pub(crate) fn uri(path: &Path) -> Option<Uri> {
    format!("file://{}", percent_encode(path.as_os_str().as_bytes(), ESCAPED)).parse().ok()
}

/// Resolves symbolic links and `..`, since the editor and the compiler may name a file differently.
pub(crate) fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.into())
}

/// The lines of a file as an editor shows them; none if the file cannot be read.
pub(crate) fn lines(file: &Path) -> Vec<String> {
    split(&readable(&file_io::read_text(file).unwrap_or_default()))
}

/// The lines of a text. For the protocol as for the compiler, a lone carriage return ends one too.
pub(crate) fn split(text: &str) -> Vec<String> {
    text.lines().flat_map(|line| line.split('\r')).map(String::from).collect()
}

/// The number of UTF-16 code units in the first `count` characters of a line.
pub(crate) fn units_of(line: &str, count: usize) -> u32 {
    line.chars().take(count).map(|c| c.len_utf16() as u32).sum()
}

/// The byte of a line that follows some UTF-16 code `units`.
pub(crate) fn byte_of(line: &str, units: u32) -> usize {
    let mut seen = 0;
    let is_before = |c: &char| {
        seen += c.len_utf16() as u32;
        seen <= units
    };
    line.chars().take_while(is_before).map(char::len_utf8).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_need_not_be_utf_8() {
        let file = plain_text::to_path(plain_text::decode(b"/m\xfcller #1.c"));
        let uri = uri(&file).unwrap();
        assert_eq!((uri.as_str(), path(&uri)), ("file:///m%FCller%20%231.c", Some(file)));
    }

    #[test]
    fn positions_count_code_units() {
        assert_eq!([1, 2, 3, 9].map(|count| units_of("ü😀x", count)), [1, 3, 4, 4]);
        assert_eq!([1, 3, 4, 9].map(|units| byte_of("ü😀x", units)), [2, 6, 7, 7]);
        assert_eq!(split("a\r\nb\rc\n"), ["a", "b", "c"]);
    }
}
