// SPDX-License-Identifier: Apache-2.0
//! The bytes of an object or a shadow region. They are sparse, since a solver may choose any size.

use rustc_hash::FxHashMap;

/// The size of a chunk in bytes.
const CHUNK: u64 = 32;

type Chunk = [Byte; CHUNK as usize];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Byte {
    Known(u8),
    /// The byte was never written. Its value may be an input.
    Unwritten,
    /// Poison was stored, which no input may replace.
    Poison,
}

impl Byte {
    pub(crate) const ZERO: Self = Self::Known(0);
}

/// The number that these bytes hold in little-endian order, if all are known.
pub(crate) fn number_of(bytes: [Byte; 8]) -> Option<u64> {
    bytes.into_iter().try_rfold(0, |number, byte| match byte {
        Byte::Known(byte) => Some(number << 8 | u64::from(byte)),
        Byte::Unwritten | Byte::Poison => None,
    })
}

#[derive(Clone)]
pub(crate) struct Contents {
    /// The chunks that were written, by their numbers.
    chunks: FxHashMap<u64, Chunk>,
    /// Every other byte.
    background: Byte,
}

impl Contents {
    pub(crate) fn filled_with(background: Byte) -> Self {
        Self { chunks: FxHashMap::default(), background }
    }

    /// The approximate memory use in bytes.
    pub(crate) fn footprint(&self) -> usize {
        (self.chunks.len() + 2) * size_of::<(u64, Chunk)>()
    }

    /// Reads `size` bytes, at most 8. The rest of the result is zero.
    pub(crate) fn read(&self, offset: u64, size: u64) -> [Byte; 8] {
        let (mut bytes, mut chunk) = ([Byte::ZERO; 8], None);
        for index in 0..size {
            let at = offset.wrapping_add(index);
            if index == 0 || at.is_multiple_of(CHUNK) {
                chunk = self.chunks.get(&(at / CHUNK));
            }
            bytes[index as usize] = chunk.map_or(self.background, |it| it[(at % CHUNK) as usize]);
        }
        bytes
    }

    pub(crate) fn write(&mut self, mut offset: u64, bytes: impl IntoIterator<Item = Byte>) {
        let mut bytes = bytes.into_iter().peekable();
        while bytes.peek().is_some() {
            let chunk = self.chunks.entry(offset / CHUNK).or_insert_with(|| [self.background; _]);
            for (old, new) in chunk[(offset % CHUNK) as usize..].iter_mut().zip(&mut bytes) {
                *old = new;
                offset = offset.wrapping_add(1);
            }
        }
    }

    /// The initialised words of `size` bytes that were written, at any alignment.
    pub(crate) fn words(&self, size: u64) -> impl Iterator<Item = u64> {
        let offsets = self.chunks.keys().flat_map(|number| number * CHUNK..(number + 1) * CHUNK);
        offsets.filter_map(move |offset| number_of(self.read(offset, size)))
    }
}
