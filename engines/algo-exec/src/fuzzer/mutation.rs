// SPDX-License-Identifier: Apache-2.0
//! Mutation of byte buffers, after the havoc stage of AFL and the mutators of libFuzzer. Operands of
//! comparisons are replaced as by Aschermann et al., *Redqueen*, 2019.

use std::ops::Range;

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use super::dictionary::Dictionary;

const INTERESTING: [u8; 10] = [0, 1, 2, 16, 32, 64, 0x7f, 0x80, 0xfe, 0xff];
/// The most copies of a chunk that are inserted at once.
const MAX_REPETITIONS: usize = 64;

/// The mutation of one buffer.
pub(super) struct Mutator<'a> {
    pub(super) bytes: Vec<u8>,
    /// The contents of the corresponding buffer in another test case.
    pub(super) donor: Vec<u8>,
    /// The operands of the comparisons that depend on inputs, in the run of the unmutated buffer.
    pub(super) operands: &'a [[u64; 2]],
    pub(super) dictionary: &'a Dictionary,
    pub(super) random: &'a mut Pcg64Mcg,
}

impl Mutator<'_> {
    /// The buffer after a few mutations.
    pub(super) fn havoc(mut self) -> Vec<u8> {
        for _ in 0..[1, 1, 1, 2, 2, 3, 4, 8][self.below(8)] {
            self.mutate();
        }
        self.bytes
    }

    fn mutate(&mut self) {
        let length = self.bytes.len();
        match self.below(20) {
            0..=1 if length > 0 => {
                let (at, bit) = (self.below(length), self.below(8));
                self.bytes[at] ^= 1 << bit;
            }
            2 if length > 0 => {
                let (at, change) = (self.below(length), self.random.random_range(-8..=8));
                self.bytes[at] = self.bytes[at].wrapping_add_signed(change);
            }
            3..=4 => {
                let chunk = self.chunk(length);
                self.bytes.drain(chunk);
            }
            5 => {
                let kept = length - self.short(length);
                self.bytes.truncate(kept);
            }
            6 => {
                let chunk = self.chunk(length);
                let count = 1 + self.below(MAX_REPETITIONS);
                let copies = self.bytes[chunk.clone()].repeat(count);
                self.bytes.splice(chunk.end..chunk.end, copies);
            }
            7 => {
                let (kept, from) = (self.below(length + 1), self.below(self.donor.len() + 1));
                self.bytes.splice(kept.., self.donor[from..].iter().copied());
            }
            8..=10 if !self.operands.is_empty() => self.replace_operand(),
            _ => {
                let token = self.token();
                self.place(&token);
            }
        }
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random.random_range(0..bound)
    }

    /// A random length from 1 to `most`, usually a small one; 0 if `most` is 0.
    fn short(&mut self, most: usize) -> usize {
        let bound = [1, 2, 4, 8, most][self.below(5)].min(most);
        if bound == 0 { 0 } else { 1 + self.below(bound) }
    }

    /// A random, usually short range of indices in a buffer of `length` bytes.
    fn chunk(&mut self, length: usize) -> Range<usize> {
        let size = self.short(length);
        let start = self.below(length - size + 1);
        start..start + size
    }

    /// Random bytes to insert or overwrite with, such as a chunk of this buffer or the donor, a
    /// dictionary entry or a repeated byte.
    fn token(&mut self) -> Vec<u8> {
        let Self { operands, dictionary, .. } = *self;
        match self.below(12) {
            0 => {
                let chunk = self.chunk(self.bytes.len());
                self.bytes[chunk].to_vec()
            }
            1..=2 if !self.donor.is_empty() => {
                let chunk = self.chunk(self.donor.len());
                self.donor[chunk].to_vec()
            }
            3 if !dictionary.strings.is_empty() => {
                dictionary.strings[self.below(dictionary.strings.len())].clone()
            }
            4 => {
                let value = dictionary.integer(self.random) as u64;
                let big_endian = self.random.random();
                encode(value, width(value), big_endian)
            }
            5..=6 if !operands.is_empty() => {
                vec![operands[self.below(operands.len())][self.below(2)] as u8]
            }
            7 if self.random.random() => {
                let (value, size) = (self.short(64) as u64, [2, 4, 4, 8][self.below(4)]);
                encode(value, size, self.random.random())
            }
            7 => vec![INTERESTING[self.below(INTERESTING.len())]; self.short(4)],
            8 => vec![self.random.random(); self.short(MAX_REPETITIONS)],
            9 => (0..self.short(16)).map(|_| self.random.random()).collect(),
            _ => vec![self.random.random()],
        }
    }

    /// Randomly either inserts `token` into the buffer, overwrites bytes with it, or appends it.
    fn place(&mut self, token: &[u8]) {
        let length = self.bytes.len();
        let start = self.below(length + 1);
        let replaced = match self.below(5) {
            0 => length..length,
            1..=2 => start..start,
            _ => start..length.min(start + token.len()),
        };
        self.bytes.splice(replaced, token.iter().copied());
    }

    /// Replaces an occurrence of one operand of a comparison by the other one or by its neighbour.
    fn replace_operand(&mut self) {
        let (pair, side) = (self.operands[self.below(self.operands.len())], self.below(2));
        let (big_endian, change) = (self.random.random(), [0, 0, 0, 0, 1, -1][self.below(6)]);
        for [old, new] in [[pair[side], pair[1 - side]], [pair[1 - side], pair[side]]] {
            let new = new.wrapping_add_signed(change);
            let size = width(old).max(width(new));
            let [old, new] = [old, new].map(|value| encode(value, size, big_endian));
            let found = self.bytes.windows(size).enumerate().filter(|(_, window)| *window == old);
            if let Some((at, _)) = found.choose(self.random) {
                return self.bytes[at..at + size].copy_from_slice(&new);
            }
        }
    }
}

/// The fewest bytes, a power of two, that hold a number as a signed or unsigned one.
fn width(value: u64) -> usize {
    let fits = |bytes: &usize| matches!(value as i64 >> (8 * bytes - 1), -1..=1);
    [1, 2, 4].into_iter().find(fits).unwrap_or(8)
}

fn encode(value: u64, size: usize, big_endian: bool) -> Vec<u8> {
    if big_endian {
        value.to_be_bytes()[8 - size..].into()
    } else {
        value.to_le_bytes()[..size].into()
    }
}
