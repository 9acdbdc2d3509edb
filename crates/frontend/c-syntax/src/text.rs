// SPDX-License-Identifier: Apache-2.0
//! Source edits, and the mapping from edited offsets back to source offsets.

use std::collections::BTreeMap;

use rustc_hash::FxHashSet;

/// A set of non-overlapping replacements.
#[derive(Clone, Debug, Default)]
pub(crate) struct Edits {
    by_start: BTreeMap<(u32, u32), (u32, String)>,
    /// The offsets of retracted replacements.
    retracted: FxHashSet<u32>,
}

impl Edits {
    /// Records the replacement of `start..end`, which may be empty, by `text`. Does nothing and
    /// returns `false` if `start` already has an edit of the same kind (insertion or replacement),
    /// or had a replacement that was retracted.
    pub(crate) fn replace(&mut self, start: u32, end: u32, text: &str) -> bool {
        // An insertion precedes a replacement at the same offset.
        let key = (start, u32::from(end > start));
        if self.by_start.contains_key(&key) || (key.1 == 1 && self.retracted.contains(&start)) {
            return false;
        }
        self.by_start.insert(key, (end, text.to_owned()));
        true
    }

    /// Inserts a closing brace at `at`, in addition to any already inserted there.
    pub(crate) fn close_brace(&mut self, at: u32) {
        self.by_start.entry((at, 0)).or_insert_with(|| (at, String::new())).1.insert_str(0, " }");
    }

    /// Permanently retracts the replacement at `start`; returns whether there was one.
    pub(crate) fn retract(&mut self, start: u32) -> bool {
        self.by_start.remove(&(start, 1)).is_some() && self.retracted.insert(start)
    }

    /// A counter that increases with every change.
    pub(crate) fn changes(&self) -> usize {
        self.by_start.len() + 2 * self.retracted.len()
    }
}

/// A run of at least this many blanks is shortened to one. The lexer is slow, and comments,
/// attributes and skipped code, which are blanked, make up most of a text.
const LONG_BLANK: usize = 12;

/// The bytes of edited text for each entry in the index of its pieces.
const BLOCK: usize = 64;

/// The text that the parser sees after all edits, with a map from its offsets back to those of the
/// source.
#[derive(Clone, Debug)]
pub(crate) struct Text {
    pub(crate) bytes: Vec<u8>,
    /// The segments of the edited text: edited offset, source offset, source length.
    pieces: Vec<(u32, u32, u32)>,
    /// For each [`BLOCK`] of the edited text, the index of the piece in which it starts.
    first_pieces: Vec<u32>,
}

impl Text {
    /// Applies the edits to `base`, which has the offsets of the source.
    pub(crate) fn new(base: &[u8], edits: &Edits) -> Self {
        let mut text =
            Self { bytes: Vec::new(), pieces: vec![(0, 0, u32::MAX)], first_pieces: Vec::new() };
        let mut done = 0u32;
        for (&(start, _), (end, new)) in &edits.by_start {
            if start < done {
                continue;
            }
            text.append(&base[done as usize..start as usize], done);
            let old = (end - start) as usize;
            if new.len() > old {
                text.pieces.push((offset(text.bytes.len()), start, end - start));
                text.bytes.extend_from_slice(new.as_bytes());
                text.pieces.push((offset(text.bytes.len()), *end, u32::MAX));
            } else {
                let mut padded = new.clone().into_bytes();
                padded.resize(old, b' ');
                text.append(&padded, start);
            }
            done = *end;
        }
        text.append(&base[done as usize..], done);
        let mut piece = 0;
        for start in (0..=text.bytes.len()).step_by(BLOCK) {
            piece = text.piece_at(start, piece);
            text.first_pieces.push(offset(piece));
        }
        text
    }

    /// The index of the piece with an edited offset, given the index of a piece that starts no later.
    fn piece_at(&self, at: usize, earlier: usize) -> usize {
        earlier
            + self.pieces[earlier + 1..].iter().take_while(|piece| piece.0 as usize <= at).count()
    }

    /// Appends `bytes`, which start at the offset `source` of the source, and shortens long runs of
    /// white space to one byte.
    fn append(&mut self, mut bytes: &[u8], mut source: u32) {
        while !bytes.is_empty() {
            let mut rest = bytes;
            while let Some(after) = rest.strip_prefix(&[b' '; 16]) {
                rest = after;
            }
            let (blanks, rest) = bytes.split_at(bytes.len() - rest.trim_ascii_start().len());
            source += offset(blanks.len());
            if blanks.len() >= LONG_BLANK {
                self.bytes.push(if blanks.contains(&b'\n') { b'\n' } else { b' ' });
                self.pieces.push((offset(self.bytes.len()), source, u32::MAX));
            } else {
                self.bytes.extend_from_slice(blanks);
            }
            let length = rest.iter().take_while(|byte| !byte.is_ascii_whitespace()).count();
            self.bytes.extend_from_slice(&rest[..length]);
            (bytes, source) = (&rest[length..], source + offset(length));
        }
    }

    /// Maps an edited offset to a source offset.
    pub(crate) fn original(&self, at: usize) -> u32 {
        let first = self.first_pieces[at / BLOCK] as usize;
        let (start, source, length) = self.pieces[self.piece_at(at, first)];
        source + (offset(at) - start).min(length)
    }
}

fn offset(at: usize) -> u32 {
    u32::try_from(at).expect("sources are shorter than 4 GiB")
}

/// Whether the first byte of a text may be part of an identifier. gcc's preprocessor spells all
/// letters outside ASCII as universal character names.
pub(crate) fn continues_identifier(text: &[u8]) -> bool {
    match text {
        [b'_' | b'$', ..] | [b'\\', b'U', ..] => true,
        [first, ..] => first.is_ascii_alphanumeric(),
        [] => false,
    }
}

/// The identifier at offset `at`.
pub(crate) fn identifier_at(text: &str, at: u32) -> &str {
    let rest = &text.as_bytes()[at as usize..];
    let length = (0..rest.len()).take_while(|&at| continues_identifier(&rest[at..])).count();
    &text[at as usize..at as usize + length]
}

/// A copy of `text` in which spaces replace the comments, the backslashes of line splices, and the
/// directives that start after the first line. Offsets are preserved.
pub(crate) fn without_comments(text: &[u8]) -> String {
    let (mut bytes, mut at) = (text.to_vec(), 0);
    while at < text.len() {
        let find = |end: &[u8]| {
            text[at + 2..].windows(end.len()).position(|w| w == end).map(|found| at + 2 + found)
        };
        let (end, blank) = match text[at..] {
            [b'/', b'*', ..] => (find(b"*/").map(|end| end + 2), true),
            [b'/', b'/', ..] | [b'\n', b'#', ..] => {
                ((at + 2..text.len()).find(|&it| text[it] == b'\n' && text[it - 1] != b'\\'), true)
            }
            [b'"' | b'\'', ..] => (crate::prepass::literal_end(text, at), false),
            _ => (Some(at + 1), text[at] == b'\\'),
        };
        let end = end.unwrap_or(text.len());
        if blank {
            bytes[at..end].fill(b' ');
        }
        at = end;
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
