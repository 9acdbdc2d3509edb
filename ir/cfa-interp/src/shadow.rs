// SPDX-License-Identifier: Apache-2.0
//! Shadow regions: sparse, initially zero, and valid at every address.

use std::rc::Rc;

use cfa::RegionId;
use rustc_hash::FxHashMap;

/// The size of a chunk in bytes.
const CHUNK: usize = 64;

/// Chunks by region and number.
type Chunks = FxHashMap<(RegionId, u64), [u8; CHUNK]>;

#[derive(Clone, Default)]
pub(crate) struct ShadowMemory {
    /// The chunks that are shared with a snapshot.
    frozen: Rc<Chunks>,
    /// The chunks that have been written since the snapshot.
    chunks: Chunks,
}

/// The number of the chunk of an address, and its offset there.
fn locate(addr: u64) -> (u64, usize) {
    (addr / CHUNK as u64, addr as usize % CHUNK)
}

impl ShadowMemory {
    /// The approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        (self.frozen.len() + self.chunks.len()) * 2 * CHUNK
    }

    /// Makes the contents cheap to clone and to restore.
    pub(crate) fn freeze(&mut self) {
        Rc::make_mut(&mut self.frozen).extend(self.chunks.drain());
    }

    /// Returns to the contents of a frozen copy.
    pub(crate) fn restore(&mut self, snapshot: &Self) {
        self.frozen = Rc::clone(&snapshot.frozen);
        self.chunks.clear();
    }

    /// Reads up to 8 bytes in little-endian order. The higher bytes of the result are arbitrary.
    pub(crate) fn load(&self, region: RegionId, addr: u64, bytes: usize) -> u64 {
        let (number, offset) = locate(addr);
        if offset + bytes > CHUNK {
            let byte = |at| self.load(region, addr.wrapping_add(at), 1) & 0xff;
            return (0..bytes as u64).rev().fold(0, |value, at| value << 8 | byte(at));
        }
        let key = (region, number);
        let Some(chunk) = self.chunks.get(&key).or_else(|| self.frozen.get(&key)) else { return 0 };
        let start = offset.min(CHUNK - 8);
        let word = chunk[start..].first_chunk().expect("8 bytes are left");
        u64::from_le_bytes(*word) >> (8 * (offset - start))
    }

    pub(crate) fn store(&mut self, region: RegionId, addr: u64, bytes: usize, value: u64) {
        let (number, offset) = locate(addr);
        let key = (region, number);
        let initial = || self.frozen.get(&key).copied().unwrap_or([0; CHUNK]);
        let room = &mut self.chunks.entry(key).or_insert_with(initial)[offset..];
        if let (8, Some(word)) = (bytes, room.first_chunk_mut()) {
            *word = value.to_le_bytes();
            return;
        }
        let here = bytes.min(room.len());
        room[..here].copy_from_slice(&value.to_le_bytes()[..here]);
        if here < bytes {
            self.store(region, addr.wrapping_add(here as u64), bytes - here, value >> (8 * here));
        }
    }

    pub(crate) fn zero(&mut self, region: RegionId, addr: u64, size: u64) {
        for at in (0..size).step_by(8) {
            self.store(region, addr.wrapping_add(at), (size - at).min(8) as usize, 0);
        }
    }
}
