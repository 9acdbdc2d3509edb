// SPDX-License-Identifier: Apache-2.0
//! Identity of term stores.

use std::sync::Arc;

/// Identifies a store. Cloning yields a new identity, since the ids of cloned stores diverge.
#[derive(Debug, Default)]
pub struct StoreId(Arc<()>);

impl Clone for StoreId {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl StoreId {
    /// Another handle on the same identity.
    pub fn handle(&self) -> StoreId {
        StoreId(Arc::clone(&self.0))
    }

    /// Whether both handles identify the same store.
    pub fn same(&self, other: &StoreId) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}
