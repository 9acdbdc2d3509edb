// SPDX-License-Identifier: Apache-2.0
//! Which bits of memory are uninitialised. Like the memory itself, it stores only a prefix of each
//! object, and has an undo log.

use std::ops::Range;

use super::Poison;
use crate::instruction::Pc;
use crate::memory::{Address, Memory};

/// An object counts as initialised once a write ends beyond so many bytes.
const MAX_TRACKED_BYTES: usize = 16 << 20;
/// The stored prefix of an object grows in steps of so many bytes.
const GROWTH: usize = 64;

/// The shadow of one object. By default it is initialised.
#[derive(Clone, Default)]
struct Shadow {
    /// The uninitialised bits of the leading bytes. All later bytes have the mask `rest`.
    masks: Vec<u8>,
    rest: u8,
    /// Where the uninitialised bits of the leading bytes come from, if not from the creation of
    /// the object.
    origins: Vec<Option<Pc>>,
    /// Whether the undo log has the state of the latest checkpoint.
    is_logged: bool,
}

impl Shadow {
    fn is_initialised(&self) -> bool {
        self.rest == 0 && self.masks.is_empty()
    }

    fn mask(&self, offset: usize) -> u8 {
        self.masks.get(offset).copied().unwrap_or(self.rest)
    }

    /// Gives all bytes the same mask.
    fn reset(&mut self, mask: u8) {
        self.masks.clear();
        self.masks.shrink_to(GROWTH);
        self.origins = Vec::new();
        self.rest = mask;
    }

    #[inline]
    fn masks_mut(&mut self, range: Range<usize>) -> &mut [u8] {
        if self.masks.len() < range.end {
            self.masks.resize(range.end.next_multiple_of(GROWTH), self.rest);
        }
        &mut self.masks[range]
    }
}

#[derive(Default)]
pub(super) struct ShadowMemory {
    /// The shadow of the object in each window.
    objects: Vec<Shadow>,
    undo_log: Vec<(usize, Shadow)>,
    /// The length of the undo log at the latest checkpoint.
    old_log_length: usize,
}

/// The shadows of a process that is not running, for the first entries of the undo log since the
/// latest checkpoint. Its other shadows are those of the checkpoint.
pub(super) struct ShadowImage(Vec<Shadow>);

/// The window and the offsets of `size` bytes at `address`, if they lie within an object.
#[inline(always)]
fn locate(memory: &Memory, address: Address, size: u64) -> Option<(usize, Range<usize>)> {
    let window = memory.window_of_object(address)?;
    let object = memory.object(window);
    let start = address.wrapping_sub(object.address);
    let end = start.checked_add(size).filter(|&end| end <= object.size)?;
    Some((window, start as usize..end as usize))
}

impl ShadowMemory {
    /// The shadow of the object in `window`, unless that is known to be initialised.
    #[inline(always)]
    fn shadow(&self, window: usize) -> Option<&Shadow> {
        self.objects.get(window).filter(|shadow| !shadow.is_initialised())
    }

    #[inline(always)]
    fn shadow_mut(&mut self, window: usize) -> &mut Shadow {
        if !self.objects.get(window).is_some_and(|shadow| shadow.is_logged) {
            self.log(window);
        }
        &mut self.objects[window]
    }

    #[cold]
    fn log(&mut self, window: usize) {
        if self.objects.len() <= window {
            self.objects.resize_with(window + 1, Shadow::default);
        }
        self.undo_log.push((window, self.objects[window].clone()));
        self.objects[window].is_logged = true;
    }

    /// Gives all bytes of the object at `address` the same mask.
    pub(super) fn reset(&mut self, memory: &Memory, address: Address, mask: u8) {
        if let Some(window) = memory.window_of_object(address) {
            self.shadow_mut(window).reset(mask);
        }
    }

    /// Whether `size` bytes at `address` are initialised, or outside all objects.
    #[inline(always)]
    pub(super) fn is_initialised(&self, memory: &Memory, address: Address, size: u64) -> bool {
        let Some((window, range)) = locate(memory, address, size) else { return true };
        let Some(shadow) = self.shadow(window) else { return true };
        match shadow.masks.get(range.clone()) {
            Some(masks) => masks.iter().fold(0, |all, mask| all | mask) == 0,
            None => range.into_iter().all(|offset| shadow.mask(offset) == 0),
        }
    }

    /// The poison of each of `size` bytes at `address`. There may be no items if all are initialised.
    pub(super) fn bytes(
        &self,
        memory: &Memory,
        address: Address,
        size: u64,
    ) -> impl Iterator<Item = Poison> {
        let (window, range) = locate(memory, address, size).unwrap_or_default();
        let (shadow, creation) = (self.shadow(window), memory.object(window).created_at);
        range.map_while(move |offset| {
            let origin = shadow?.origins.get(offset).copied().flatten().or(creation);
            Some(Poison { mask: shadow?.mask(offset).into(), origin })
        })
    }

    /// The poison of an unsigned number of `size` bytes at `address`.
    #[cold]
    pub(super) fn load(&self, memory: &Memory, address: Address, size: u64) -> Poison {
        let mut whole = Poison::NONE;
        for (position, byte) in self.bytes(memory, address, size).enumerate() {
            whole = whole.union(byte.with_mask(byte.mask << (8 * position)));
        }
        whole
    }

    /// Stores the poison of a number of `size` bytes.
    pub(super) fn store(&mut self, memory: &Memory, address: Address, size: u64, poison: Poison) {
        let Some((window, range)) = locate(memory, address, size) else { return };
        let shadow = self.shadow_mut(window);
        if range.end > MAX_TRACKED_BYTES {
            return shadow.reset(0);
        }
        shadow.masks_mut(range.clone()).copy_from_slice(&poison.mask.to_le_bytes()[..range.len()]);
        if shadow.origins.len() < range.end {
            shadow.origins.resize(range.end, None);
        }
        shadow.origins[range].fill(poison.origin);
    }

    /// Marks `size` bytes at `address` as initialised.
    #[inline(always)]
    pub(super) fn initialise(&mut self, memory: &Memory, address: Address, size: u64) {
        let Some((window, range)) = locate(memory, address, size) else { return };
        if self.shadow(window).is_none() {
            return;
        }
        let shadow = self.shadow_mut(window);
        if size == memory.object(window).size || range.end > MAX_TRACKED_BYTES {
            shadow.reset(0);
        } else {
            shadow.masks_mut(range).fill(0);
        }
    }

    /// Copies the poison of `size` bytes. The ranges may overlap.
    pub(super) fn copy(&mut self, memory: &Memory, to: Address, from: Address, size: u64) {
        let Some((window, range)) = locate(memory, to, size) else { return };
        if range.end > MAX_TRACKED_BYTES || self.is_initialised(memory, from, size) {
            return self.initialise(memory, to, size);
        }
        let bytes = self.bytes(memory, from, size).map(|byte| (byte.mask as u8, byte.origin));
        let (masks, origins): (Vec<_>, Vec<_>) = bytes.unzip();
        let shadow = self.shadow_mut(window);
        shadow.masks_mut(range.clone()).copy_from_slice(&masks);
        shadow.origins.resize(range.end.max(shadow.origins.len()), None);
        shadow.origins[range].copy_from_slice(&origins);
    }

    pub(super) fn fork(&self) -> ShadowImage {
        let logged = self.undo_log[self.old_log_length..].iter();
        ShadowImage(logged.map(|&(window, _)| self.objects[window].clone()).collect())
    }

    pub(super) fn exchange(&mut self, ShadowImage(shadows): &mut ShadowImage) {
        for (position, (window, original)) in
            self.undo_log[self.old_log_length..].iter().enumerate()
        {
            if position == shadows.len() {
                shadows.push(Shadow { is_logged: true, ..original.clone() });
            }
            std::mem::swap(&mut self.objects[*window], &mut shadows[position]);
        }
    }

    /// Returns the argument with which [`Self::roll_back`] restores the current state.
    pub(super) fn checkpoint(&mut self) -> usize {
        for &(window, _) in &self.undo_log {
            self.objects[window].is_logged = false;
        }
        self.old_log_length = self.undo_log.len();
        self.old_log_length
    }

    pub(super) fn roll_back(&mut self, checkpoint: usize) {
        self.old_log_length = checkpoint;
        for (window, shadow) in self.undo_log.drain(checkpoint..).rev() {
            self.objects[window] = shadow;
        }
    }
}
