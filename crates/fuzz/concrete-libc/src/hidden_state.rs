// SPDX-License-Identifier: Apache-2.0
//! What the observers of leaks and of repeated states must know about the state that the library keeps
//! outside the program's memory.

use cfa_vm::Address;

use crate::file_system::{Device, NodeKind};
use crate::library::{Definition, Libc};
use crate::{characters, math, printf, scanf, strings, wide_strings};

/// Whether all that a function changes, and that can affect the program, is in memory or in
/// [`Libc::changing_state`].
pub(crate) fn is_repeatable(definition: &Definition) -> bool {
    let tables = [
        characters::FUNCTIONS,
        math::FUNCTIONS,
        printf::FUNCTIONS,
        scanf::FUNCTIONS,
        strings::FUNCTIONS,
        wide_strings::FUNCTIONS,
    ];
    definition.is_repeatable
        || tables.into_iter().flatten().any(|other| other.names == definition.names)
}

impl Libc {
    /// Implements [`cfa_vm::Library::state`].
    pub(crate) fn changing_state(&self) -> Option<Vec<u64>> {
        if self.case.failure.is_some()
            || self.task.timers.next_due().is_some()
            || self.signals.has_handlers()
            || !self.is_alone()
        {
            return None;
        }
        let mut state = vec![self.lasting_changes, self.next_token];
        let files = self.descriptors.files.iter();
        let files = files.filter(|it| self.files.kind(it.node) != NodeKind::Device(Device::Output));
        state.extend(files.map(|file| file.position as u64));
        self.describe_streams(&mut state);
        Some(state)
    }

    /// Implements [`cfa_vm::Library::kept_pointers`].
    pub(crate) fn pointers(&self) -> Vec<Address> {
        let blocks = self.inflations.iter().flat_map(|inflation| &inflation.blocks);
        let own = [self.next_token, self.environment, self.scanner.next_letter];
        let buffers = self.streams.open.iter().filter_map(|it| Some(it.backing.as_ref()?.buffer));
        self.kept.iter().chain(blocks).copied().chain(own).chain(buffers).collect()
    }
}
