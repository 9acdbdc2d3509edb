// SPDX-License-Identifier: Apache-2.0
//! Shadow regions: sparse, initially zero, and valid at every address.

use cfa::RegionId;
use rustc_hash::FxHashMap;

/// The size of a chunk in bytes.
const CHUNK: u64 = 64;

#[derive(Default)]
pub(crate) struct ShadowMemory {
    chunks: FxHashMap<(RegionId, u64), [u8; CHUNK as usize]>,
}

impl ShadowMemory {
    /// The approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.chunks.len() * 2 * CHUNK as usize
    }

    /// Reads up to 8 bytes in little-endian order.
    pub(crate) fn load(&self, region: RegionId, addr: u64, bytes: usize) -> u64 {
        (0..bytes as u64).rev().map(|at| addr.wrapping_add(at)).fold(0, |value, at| {
            let chunk = self.chunks.get(&(region, at / CHUNK));
            value << 8 | chunk.map_or(0, |chunk| u64::from(chunk[(at % CHUNK) as usize]))
        })
    }

    pub(crate) fn store(&mut self, region: RegionId, addr: u64, bytes: usize, value: u64) {
        for (at, byte) in (0..bytes as u64).map(|at| addr.wrapping_add(at)).zip(value.to_le_bytes())
        {
            self.chunks.entry((region, at / CHUNK)).or_insert([0; _])[(at % CHUNK) as usize] = byte;
        }
    }

    pub(crate) fn zero(&mut self, region: RegionId, addr: u64, size: u64) {
        (0..size).for_each(|at| self.store(region, addr.wrapping_add(at), 1, 0));
    }
}
