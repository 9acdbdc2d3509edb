// SPDX-License-Identifier: Apache-2.0
//! The memory of a process that is not running, as its difference from the latest checkpoint.
//!
//! All processes share one undo log. So it names each older object that any of them has changed, and
//! memory can go back to a checkpoint from any process.

use std::collections::VecDeque;
use std::mem::{replace, swap, take};

use rustc_hash::FxHashMap;

use super::{Foreign, MAX_TOTAL_BYTES, Memory, Object};
use crate::failure::{Resource, Stop};

pub(crate) struct MemoryImage {
    /// The objects of the checkpoint that may have changed, by their windows.
    changed: FxHashMap<usize, Object>,
    /// The objects in the windows after those of the checkpoint.
    created: Vec<Object>,
    dead_locals: VecDeque<u32>,
    dead_blocks: VecDeque<u32>,
    stored_bytes: usize,
    foreign: Option<Box<Foreign>>,
}

impl Memory {
    /// A copy for a new process, unless that and the `others` would need too much memory.
    pub(crate) fn fork<'a>(
        &mut self,
        others: impl Iterator<Item = &'a MemoryImage>,
    ) -> Result<MemoryImage, Stop> {
        if self.stored_bytes + others.map(|it| it.stored_bytes).sum::<usize>() > MAX_TOTAL_BYTES {
            return Err(Stop::Exhausted(Resource::Memory));
        }
        let logged = self.undo_log[self.old_log_length..].iter();
        let image = MemoryImage {
            changed: logged.map(|&(window, _)| (window, self.objects[window].clone())).collect(),
            created: self.objects[self.old_windows..self.windows].to_vec(),
            dead_locals: self.dead_locals.clone(),
            dead_blocks: self.dead_blocks.clone(),
            stored_bytes: self.stored_bytes,
            foreign: self.foreign.clone(),
        };
        for object in image.changed.values().chain(&image.created) {
            self.moved_bytes += (size_of::<Object>() + object.bytes.len()) as u64;
        }
        Ok(image)
    }

    /// Exchanges the objects of the running process with those of `image`.
    pub(crate) fn exchange(&mut self, image: &mut MemoryImage) {
        let mut incoming = take(&mut image.changed);
        for (window, original) in &self.undo_log[self.old_log_length..] {
            // A constant may be in the log twice. Its first entry is that of the checkpoint.
            image.changed.entry(*window).or_insert_with(|| {
                let unchanged =
                    || Object { is_ready_for_writes: !original.is_constant, ..original.clone() };
                replace(
                    &mut self.objects[*window],
                    incoming.remove(window).unwrap_or_else(unchanged),
                )
            });
        }
        let (own, other) = (self.windows - self.old_windows, image.created.len());
        let end = self.old_windows + own.max(other);
        self.objects.resize(self.objects.len().max(end), Object::default());
        image.created.resize(own.max(other), Object::default());
        image.created.swap_with_slice(&mut self.objects[self.old_windows..end]);
        image.created.truncate(own);
        self.windows = self.old_windows + other;
        swap(&mut self.dead_locals, &mut image.dead_locals);
        swap(&mut self.dead_blocks, &mut image.dead_blocks);
        swap(&mut self.foreign, &mut image.foreign);
        swap(&mut self.stored_bytes, &mut image.stored_bytes);
        self.moved_bytes += ((own + other + 4 * image.changed.len()) * size_of::<Object>()) as u64;
    }
}
