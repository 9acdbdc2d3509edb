// SPDX-License-Identifier: Apache-2.0
//! Random changes of a sequence of bytes: those of AFL's havoc stage, and changes of tokens, lines and sizes.

use std::ops::Range;

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use crate::comparisons::{Replacement, occurrences};
use crate::dictionary::Dictionary;

/// The longest sequence that a change makes, in bytes.
const MAX_LENGTH: usize = 1 << 19;
/// Numbers at the limits of types and of usual buffers.
const BOUNDARY_NUMBERS: [i64; 22] = [
    0,
    1,
    -1,
    2,
    16,
    32,
    64,
    100,
    127,
    -128,
    128,
    255,
    256,
    1000,
    1024,
    4096,
    32_767,
    -32_768,
    65_535,
    65_536,
    i32::MAX as i64,
    i32::MIN as i64,
];
/// What often stands between tokens.
const SEPARATORS: &[u8] = b"  \n\n\t=,:;";

/// The material for random mutations of a byte sequence.
pub(crate) struct Havoc<'a> {
    pub(crate) random: &'a mut Pcg64Mcg,
    pub(crate) dictionary: &'a Dictionary,
    /// The comparisons of the seed.
    pub(crate) replacements: &'a [Replacement],
    /// The corresponding bytes of another seed, for splicing.
    pub(crate) other: &'a [u8],
}

/// A mutation operator, which changes a byte sequence at random.
type Change = fn(&mut Havoc<'_>, &mut Vec<u8>);
const CHANGES: [(u32, Change); 19] = [
    (4, |havoc, bytes| {
        havoc.change_byte(bytes, |random, byte| byte ^ 1 << random.random_range(0..8))
    }),
    (6, |havoc, bytes| havoc.change_byte(bytes, |random, _| any_byte(random))),
    (4, |havoc, bytes| {
        havoc.change_byte(bytes, |random, byte| {
            byte.wrapping_add_signed(random.random_range(-8..=8))
        })
    }),
    (4, |havoc, bytes| havoc.write_binary_number(bytes)),
    (3, |havoc, bytes| havoc.change_decimal_number(bytes)),
    (6, |havoc, bytes| havoc.insert_bytes(bytes)),
    (6, |havoc, bytes| drop(bytes.drain(havoc.range(bytes.len())))),
    (1, |havoc, bytes| bytes.truncate(havoc.position(bytes.len()))),
    (5, |havoc, bytes| havoc.copy_from(&bytes.clone(), bytes)),
    (5, |havoc, bytes| havoc.copy_from(havoc.other, bytes)),
    (2, |havoc, bytes| havoc.cross_over(bytes)),
    (8, |havoc, bytes| havoc.insert_token(bytes)),
    (8, |havoc, bytes| havoc.replace_operand(bytes)),
    (4, |havoc, bytes| havoc.replace_word(bytes)),
    (3, |havoc, bytes| havoc.insert_line(&bytes.clone(), bytes)),
    (4, |havoc, bytes| havoc.insert_line(havoc.other, bytes)),
    (2, |havoc, bytes| drop(bytes.drain(havoc.line(bytes)))),
    (2, |havoc, bytes| havoc.repeat_a_little(bytes)),
    (1, |havoc, bytes| havoc.grow(bytes)),
];

/// A byte that is more often printable than not.
fn any_byte(random: &mut Pcg64Mcg) -> u8 {
    match random.random_range(0..8) {
        0..4 => random.random_range(b' '..=b'~'),
        4 => *b"\0\xff\n".choose(random).expect("it is not empty"),
        _ => random.random(),
    }
}

fn insert(bytes: &mut Vec<u8>, position: usize, new: &[u8]) {
    bytes.splice(position..position, new.iter().copied());
}

fn overwrite(bytes: &mut Vec<u8>, position: usize, new: &[u8]) {
    bytes.splice(position..bytes.len().min(position + new.len()), new.iter().copied());
}

/// The longest range around a position whose bytes a test accepts.
fn run_around(bytes: &[u8], position: usize, accepts: impl Fn(&u8) -> bool) -> Range<usize> {
    let before = bytes[..position].iter().rev().take_while(|byte| accepts(byte)).count();
    position - before..position + bytes[position..].iter().take_while(|byte| accepts(byte)).count()
}

impl Havoc<'_> {
    /// Applies one to six random mutation operators to `bytes`.
    pub(crate) fn mutate(&mut self, bytes: &mut Vec<u8>) {
        let (limit, total) =
            (bytes.len().max(MAX_LENGTH), CHANGES.iter().map(|(frequency, _)| frequency).sum());
        for _ in 0..*[1, 1, 1, 2, 2, 3, 4, 6].choose(self.random).expect("it is not empty") {
            let mut ticket: u32 = self.random.random_range(0..total);
            let has_ticket = |&&(frequency, _): &&(u32, Change)| match ticket.checked_sub(frequency)
            {
                Some(rest) => {
                    ticket = rest;
                    false
                }
                None => true,
            };
            CHANGES.iter().find(has_ticket).expect("the ticket is below the total").1(self, bytes);
            bytes.truncate(limit);
        }
    }

    /// Moves, copies or repeats one piece. That brings in no foreign bytes, so a strict parser often
    /// accepts the result.
    pub(crate) fn rearrange(&mut self, bytes: &mut Vec<u8>) {
        let piece = match self.random.random_range(0..4) {
            0 => return self.repeat_a_little(bytes),
            1 => Vec::from_iter(bytes.drain(self.range(bytes.len()))),
            2 => bytes[self.range(bytes.len())].to_vec(),
            _ => self.other[self.range(self.other.len())].to_vec(),
        };
        let is_appended = self.random.random_ratio(1, 4);
        let position = if is_appended { bytes.len() } else { self.position(bytes.len()) };
        insert(bytes, position, &piece);
    }

    /// A position from 0 to `length`; the end is more likely than any other.
    fn position(&mut self, length: usize) -> usize {
        if self.random.random_ratio(1, 8) { length } else { self.random.random_range(0..=length) }
    }

    /// A range within a sequence; short ones are more likely.
    fn range(&mut self, length: usize) -> Range<usize> {
        let longest =
            *[1, 2, 4, 8, 16, 32, 128, usize::MAX].choose(self.random).expect("it is not empty");
        let size = self.random.random_range(length.min(1)..=longest.min(length));
        let start = self.random.random_range(0..=length - size);
        start..start + size
    }

    /// The range of a random line of `bytes`, including its newline.
    fn line(&mut self, bytes: &[u8]) -> Range<usize> {
        let line = run_around(bytes, self.random.random_range(0..bytes.len().max(1)), |&byte| {
            byte != b'\n'
        });
        line.start..bytes.len().min(line.end + 1)
    }

    fn word(&mut self, bytes: &[u8]) -> Range<usize> {
        run_around(bytes, self.position(bytes.len()), |&byte| {
            byte.is_ascii_alphanumeric() || byte == b'_'
        })
    }

    /// A random size at or near a buffer size of the program or a power of two.
    pub(crate) fn size(&mut self) -> usize {
        let sizes = &self.dictionary.sizes;
        let known = sizes.get_index(self.random.random_range(0..sizes.len().max(1))).copied();
        let size = match known {
            Some(size) if self.random.random_ratio(2, 3) => size,
            _ => 1 << self.random.random_range(2..=13),
        };
        match self.random.random_range(0..8) {
            0 => size - 1,
            1..3 => size,
            3..5 => size + self.random.random_range(1..=4),
            5..7 => size + self.random.random_range(0..=size / 4 + 16),
            _ => 2 * size + 8,
        }
    }

    fn number(&mut self) -> i64 {
        match self.random.random_range(0..4) {
            0 => self.size() as i64,
            1 => self.random.random_range(-2..=20),
            2 if self.random.random_ratio(1, 4) => {
                self.random.random::<i64>() >> self.random.random_range(0..48)
            }
            _ => *BOUNDARY_NUMBERS.choose(self.random).expect("it is not empty"),
        }
    }

    /// A token, a literal of the program or a number.
    pub(crate) fn token(&mut self) -> Vec<u8> {
        let Dictionary { tokens, literals, .. } = self.dictionary;
        let tokens =
            if self.random.random_ratio(1, 2) && !tokens.is_empty() { tokens } else { literals };
        match tokens.get_index(self.random.random_range(0..tokens.len().max(1))) {
            Some(token) if self.random.random_ratio(7, 8) => token.to_vec(),
            _ => self.number().to_string().into(),
        }
    }

    fn change_byte(&mut self, bytes: &mut Vec<u8>, change: fn(&mut Pcg64Mcg, u8) -> u8) {
        match bytes.choose_mut(self.random) {
            Some(byte) => *byte = change(self.random, *byte),
            None => bytes.push(any_byte(self.random)),
        }
    }

    fn write_binary_number(&mut self, bytes: &mut Vec<u8>) {
        let (size, position) = (
            *[1, 2, 2, 4, 4, 8].choose(self.random).expect("it is not empty"),
            self.position(bytes.len()),
        );
        let mut number = self.number().to_le_bytes()[..size].to_vec();
        if self.random.random() {
            number.reverse();
        }
        overwrite(bytes, position, &number);
    }

    /// Replaces the next digits, or inserts some.
    fn change_decimal_number(&mut self, bytes: &mut Vec<u8>) {
        let start = self.position(bytes.len());
        let position =
            start + bytes[start..].iter().take(256).position(u8::is_ascii_digit).unwrap_or(0);
        bytes.splice(
            run_around(bytes, position, u8::is_ascii_digit),
            self.number().to_string().into_bytes(),
        );
    }

    fn insert_bytes(&mut self, bytes: &mut Vec<u8>) {
        let new = match self.random.random_range(0..8) {
            0 => vec![any_byte(self.random); self.random.random_range(2..=64)],
            1 => (0..self.random.random_range(2..=16)).map(|_| any_byte(self.random)).collect(),
            _ => vec![any_byte(self.random)],
        };
        let position = self.position(bytes.len());
        insert(bytes, position, &new);
    }

    fn copy_from(&mut self, source: &[u8], bytes: &mut Vec<u8>) {
        let (new, position) = (&source[self.range(source.len())], self.position(bytes.len()));
        if self.random.random_ratio(2, 3) {
            insert(bytes, position, new)
        } else {
            overwrite(bytes, position, new)
        }
    }

    fn cross_over(&mut self, bytes: &mut Vec<u8>) {
        bytes.truncate(self.position(bytes.len()));
        let start = if self.random.random() {
            bytes.len().min(self.other.len())
        } else {
            self.position(self.other.len())
        };
        bytes.extend_from_slice(&self.other[start..]);
    }

    fn insert_token(&mut self, bytes: &mut Vec<u8>) {
        let (mut token, position) = (self.token(), self.position(bytes.len()));
        match self.random.random_range(0..4) {
            0 => overwrite(bytes, position, &token),
            1 => insert(bytes, position, &token),
            side => {
                let separator = *SEPARATORS.choose(self.random).expect("it is not empty");
                token.insert(if side == 2 { 0 } else { token.len() }, separator);
                let word = self.word(bytes);
                insert(bytes, if side == 2 { word.end } else { word.start }, &token);
            }
        }
    }

    fn replace_operand(&mut self, bytes: &mut Vec<u8>) {
        let Some(replacement) = self.replacements.choose(self.random) else {
            return self.insert_token(bytes);
        };
        let encodings = replacement.encodings();
        // The first encoding is the shortest, and the most usual.
        let [found, wanted] = if self.random.random() {
            &encodings[0]
        } else {
            encodings.choose(self.random).expect("there is one")
        };
        let (start, position) =
            (self.random.random_range(0..=bytes.len()), self.position(bytes.len()));
        let place =
            occurrences(&bytes[..start], found).next().or_else(|| occurrences(bytes, found).next());
        match place {
            Some(offset) if self.random.random_ratio(3, 4) => {
                drop(bytes.splice(offset..offset + found.len(), wanted.iter().copied()))
            }
            _ => insert(bytes, position, wanted),
        }
    }

    /// Replaces a random word by a token, or by a word of this or the other seed. Copying words
    /// makes names recur in the input.
    fn replace_word(&mut self, bytes: &mut Vec<u8>) {
        let new = match self.random.random_range(0..3) {
            0 => self.token(),
            1 => bytes[self.word(bytes)].to_vec(),
            _ => self.other[self.word(self.other)].to_vec(),
        };
        bytes.splice(self.word(bytes), new);
    }

    fn insert_line(&mut self, source: &[u8], bytes: &mut Vec<u8>) {
        let mut line = source[self.line(source)].to_vec();
        if !line.ends_with(b"\n") {
            line.push(b'\n');
        }
        let neighbour = self.line(bytes);
        let is_after = self.random.random() && bytes[neighbour.clone()].ends_with(b"\n");
        insert(bytes, if is_after { neighbour.end } else { neighbour.start }, &line);
    }

    /// A random range of `bytes`: a line, one byte or several bytes. The range is empty only if
    /// `bytes` is.
    fn unit(&mut self, bytes: &[u8]) -> Range<usize> {
        match self.random.random_range(0..4) {
            0 => self.line(bytes),
            1 => self.range(bytes.len()),
            _ => {
                let start = self.random.random_range(0..bytes.len().max(1));
                start..bytes.len().min(start + self.random.random_range(1..=2))
            }
        }
    }

    fn repeat_a_little(&mut self, bytes: &mut Vec<u8>) {
        let unit = self.unit(bytes);
        let copies = self.random.random_range(1..=(2048 / unit.len().max(1)).clamp(1, 40));
        let new = bytes[unit.clone()].repeat(copies);
        insert(bytes, unit.end, &new);
    }

    /// Repeats a piece of `bytes` until the length of the repetition, the length of its line or the
    /// number of copies matches a likely buffer size.
    fn grow(&mut self, bytes: &mut Vec<u8>) {
        let (unit, size) = (self.unit(bytes), self.size());
        let pattern = if unit.is_empty() { b"ab".to_vec() } else { bytes[unit.clone()].to_vec() };
        let length = match self.random.random_range(0..3) {
            0 => size.saturating_sub(run_around(bytes, unit.start, |&byte| byte != b'\n').len()),
            1 => (size * pattern.len()).min(MAX_LENGTH / 8).next_multiple_of(pattern.len()),
            _ => size.next_multiple_of(pattern.len()),
        };
        let mut new = pattern.repeat(length.div_ceil(pattern.len()));
        new.truncate(length);
        insert(bytes, unit.end, &new);
    }
}
