// SPDX-License-Identifier: Apache-2.0
//! Reads text and bytes, within a limit.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::Error;

/// The most bytes of a text file. Offsets into sources have 32 bits.
pub const MAX_TEXT_BYTES: u64 = 2 << 30;

/// The contents of a file with at most `limit` bytes, a multiple of 1 MiB.
///
/// # Errors
/// If the file cannot be read or is larger. A regular file is then not read at all.
pub fn read_bytes(path: &Path, limit: u64) -> Result<Vec<u8>, Error> {
    let too_large = || {
        let (count, unit) =
            if limit >= 1 << 30 { (limit >> 30, "GiB") } else { (limit >> 20, "MiB") };
        io::Error::other(format!("it exceeds the limit of {count} {unit}; use a smaller file"))
    };
    let read = || {
        let file = File::open(path)?;
        let (size, mut bytes) = (file.metadata()?.len(), Vec::new());
        if size > limit {
            return Err(too_large());
        }
        bytes.try_reserve_exact(size as usize)?;
        if file.take(limit + 1).read_to_end(&mut bytes)? as u64 > limit {
            return Err(too_large());
        }
        Ok(bytes)
    };
    read().map_err(Error::reading(path))
}

/// The [text](text_of) of a file.
///
/// # Errors
/// If the file cannot be read, or has more than [`MAX_TEXT_BYTES`].
pub fn read_text(path: &Path) -> Result<String, Error> {
    Ok(text_of(&read_bytes(path, MAX_TEXT_BYTES)?))
}

/// The [lossless text](plain_text) of the contents of a file. A byte order mark selects UTF-8 or
/// UTF-16, and is no part of the text. The ends of lines stay as they are.
pub fn text_of(bytes: &[u8]) -> String {
    let mut decoder =
        DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes);
    let mut decoded = Vec::with_capacity(bytes.len());
    decoder.read_to_end(&mut decoded).expect("memory can be read");
    plain_text::decode(&decoded)
}
