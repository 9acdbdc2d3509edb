// SPDX-License-Identifier: Apache-2.0
//! Handles: objects that one function creates and only its counterpart releases.
//!
//! A handle points into a block on the heap, behind a header that holds the tag of its kind. So it can
//! leak, but it is no valid argument of `free`.

use c_sema::types::{Type, int};
use cfa::{AllocKind, ExprId, Fault, IntTy, Op, Operands, RegionId};

use super::Expansion;
use super::values::Subject;
use crate::Caller;

/// The size in bytes of the header that precedes a handle and holds the tag of its kind. The size
/// keeps the alignment of the block.
const HEADER: i128 = 16;

const TAG: IntTy = IntTy { bits: 64, signed: false };

/// The tag of a kind of handle: the FNV-1a hash of its name.
fn tag_of(kind: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    kind.bytes().fold(0xcbf2_9ce4_8422_2325, step)
}

impl<C: Caller> Expansion<'_, '_, C> {
    /// Allocates the heap block for the specification value `new handle`: a header with the tag of
    /// `kind`, followed by the object. Returns the address after the header. `layout` is the size
    /// and alignment of `pointee`, if that type is complete.
    pub(super) fn new_handle(
        &mut self,
        kind: &str,
        layout: Option<(u64, u64)>,
        pointee: &Type,
        subject: Subject<'_>,
    ) -> Option<ExprId> {
        let size = layout.map_or(0, |(size, _)| size);
        let block = self.new_object(HEADER as u64 + size.max(1), AllocKind::Heap);
        let value = self.out.exprs().constant(TAG, tag_of(kind).into());
        self.out.emit(Op::Store { addr: block, value, region: RegionId::SHARED });
        let handle = self.out.exprs().displace(block, HEADER);
        if size > 0 {
            self.initialise(&[handle], pointee, subject)?;
        }
        Some(handle)
    }

    /// The block on the heap that a handle lies in.
    pub(super) fn block_of(&mut self, handle: ExprId) -> ExprId {
        self.out.exprs().displace(handle, -HEADER)
    }

    /// Emits an `UncheckedCall` guard that fails unless `handle` is a handle of the given `kind`.
    pub(super) fn test_kind(&mut self, kind: &str, handle: ExprId) -> Option<()> {
        // The models have a `DIR` of their own, which is a whole block as in glibc.
        let has_model = ["opendir", "fdopendir"].iter().any(|model| self.out.is_linked(model));
        if kind == "DIR" && has_model && self.out.machine().has_glibc() {
            let bytes = self.out.size((self.out.machine().size_type().bits / 4).into());
            self.test_access(handle, bytes, true);
            return Some(());
        }
        let (block, bytes) = (self.block_of(handle), self.out.size(HEADER));
        let has_header = self.test_access(block, bytes, false);
        self.when(has_header, |this| {
            let tag = this.load(block, &int(TAG.bits, false));
            let is_of_kind = this.out.exprs().equals(tag, tag_of(kind).into());
            let is_other = this.out.exprs().not(is_of_kind);
            this.out.guard(Fault::UncheckedCall, is_other, Operands::None);
            Some(())
        })
    }
}
