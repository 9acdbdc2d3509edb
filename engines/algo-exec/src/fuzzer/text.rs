// SPDX-License-Identifier: Apache-2.0
//! Random text for the characters that the C library delivers: numbers, options and words.
//!
//! Mutating characters one at a time rarely yields the digits of a particular number, so the constants
//! of the program are spelled out.

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use super::dictionary::{Dictionary, small};

/// The numbers at which arithmetic overflows.
const LIMITS: [i64; 4] = [i32::MAX as i64, i32::MIN as i64, i64::MAX, i64::MIN];
const SEPARATORS: &[u8] = b"\0\0\n ,";
/// The maximum number of characters in a word of generated text.
const MAX_WORD: usize = 300;

/// A generator of endless random text, made of tokens such as words and numbers, for programs that
/// read characters.
#[derive(Default)]
pub(super) struct Text {
    /// The rest of the current token, in reverse.
    pending: Vec<u8>,
}

impl Text {
    /// Makes the next character the first of a token.
    pub(super) fn restart(&mut self) {
        self.pending.clear();
    }

    pub(super) fn next(&mut self, dictionary: &Dictionary, random: &mut Pcg64Mcg) -> u8 {
        if self.pending.is_empty() {
            self.pending = token(dictionary, random);
            self.pending.reverse();
        }
        self.pending.pop().expect("a token is not empty")
    }
}

fn token(dictionary: &Dictionary, random: &mut Pcg64Mcg) -> Vec<u8> {
    let letter = random.random_range(b'a'..=b'z');
    let literal = dictionary.strings.choose(random).cloned().unwrap_or_else(|| vec![letter]);
    let mut token = match random.random_range(0..15) {
        0 => dictionary.integer(random).to_string().into_bytes(),
        1 | 2 => large_constant(dictionary, random).to_string().into_bytes(),
        3 => small(random).to_string().into_bytes(),
        4 => LIMITS[random.random_range(0..LIMITS.len())].to_string().into_bytes(),
        5 => vec![b'-', *literal.choose(random).unwrap_or(&letter)],
        6 => vec![b'-', dictionary.integer(random) as u8],
        7 => vec![letter; random.random_range(1..=MAX_WORD)],
        8 => vec![letter; random.random_range(1..=16)],
        11 | 12 if !literal.is_empty() => literal,
        13 => [b"--", &literal[..]].concat(),
        9 | 10 => return vec![dictionary.integer(random) as u8],
        _ => return vec![random.next_u64() as u8],
    };
    if random.random_range(0..4) > 0 {
        token.push(SEPARATORS[random.random_range(0..SEPARATORS.len())]);
    }
    token
}

/// A random constant of the program whose magnitude exceeds 255, or a small number if there is
/// none. The result is sometimes negated.
fn large_constant(dictionary: &Dictionary, random: &mut Pcg64Mcg) -> i128 {
    let large = dictionary.integers.iter().filter(|value| value.abs() > u8::MAX.into());
    let value = large.choose(random).copied().unwrap_or_else(|| small(random));
    if random.random_range(0..4) == 0 { -value } else { value }
}
