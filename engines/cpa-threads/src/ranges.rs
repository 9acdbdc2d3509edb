// SPDX-License-Identifier: Apache-2.0
//! Copies and fills. A short range is taken apart into numbers, so that the pointers in a structure survive a copy.

use cfa::{ExprId, IntTy};
use numeric::Interval;

use crate::block::{Block, Initial};
use crate::transfer::Transfer;
use crate::value::{Offsets, Value};

pub(crate) const BYTE: IntTy = IntTy { bits: 8, signed: false };

/// The maximum size in bytes of a memory range that is split into scalar accesses.
const MAX_BYTES: i128 = 256;

/// One of the scalars into which a range of memory is split.
struct Piece {
    offset: i128,
    ty: IntTy,
    value: Value,
}

/// The unsigned integer types that are aligned at `offset` and fit into a range of `bytes` bytes,
/// the widest first. The last one is [`BYTE`].
fn types_at(offset: i128, bytes: i128) -> impl Iterator<Item = IntTy> {
    let widths =
        [8, 4, 2, 1].into_iter().filter(move |it| offset % it == 0 && offset + it <= bytes);
    widths.map(|width| IntTy { bits: 8 * width as u32, signed: false })
}

/// A pointer that may refer to any of the first `bytes` bytes at `pointer`. The result has at least
/// two offsets, so that no update is strong.
fn spread(pointer: &Value, bytes: i128) -> Value {
    let all =
        |offsets: &Offsets| Offsets::within(offsets.range + Interval::new(0, bytes.max(1) - 1));
    let at_least_two =
        |it: Offsets| Offsets::within(it.range.join(Interval::constant(it.range.low + 1)));
    let targets =
        pointer.targets.iter().map(|(&object, offsets)| (object, at_least_two(all(offsets))));
    Value { targets: targets.collect(), ..Value::default() }
}

impl Transfer<'_, '_> {
    /// Evaluates the byte count `size` to a plain number for a bounds check, keeping its relation
    /// to other terms.
    pub(crate) fn count(&mut self, size: ExprId) -> Value {
        Value { linear: self.eval(size).as_number(), ..Value::number(self.range(size)) }
    }

    fn short_size(&mut self, size: ExprId) -> Option<i128> {
        self.range(size).as_constant().filter(|bytes| (1..=MAX_BYTES).contains(bytes))
    }

    fn write_pieces(&mut self, to: ExprId, size: ExprId, pieces: &[Piece]) -> Option<()> {
        let (pointer, count) = (self.eval(to), self.count(size));
        let pointer = self.checked(&pointer, &count, true)?;
        pieces.iter().try_for_each(|it| self.write(&pointer.moved(it.offset), it.ty, &it.value))
    }

    /// Checks and performs a write like `memset`: each of the `size` bytes at `to` gets one of the
    /// values of `byte`. Returns `None` if no execution continues.
    pub(crate) fn fill(&mut self, to: ExprId, size: ExprId, byte: &Value) -> Option<()> {
        let (pointer, count, bytes) = (self.eval(to), self.count(size), self.range(size));
        if bytes.high == 0 {
            return Some(());
        }
        let Some(pointer) = self.checked(&pointer, &count, true) else {
            return (bytes.low == 0).then_some(());
        };
        if let Some((object, offsets)) = pointer.only_target()
            && byte.is_zero()
            && offsets.range.high == 0
            && self.room_after(&pointer, object, &count).high <= 0
            && !self.is_summary(object)
            && !(self.domain.is_shared(object) && self.state.is_concurrent())
        {
            self.write(&spread(&pointer, bytes.high), BYTE, byte)?;
            let block = self.block_mut(object);
            let (may_be_dead, is_own) = (block.may_be_dead, block.is_own);
            *block = Block { initial: Initial::Zero, may_be_dead, is_own, ..Block::default() };
            return Some(());
        }
        let Some(bytes) = self.short_size(size).filter(|_| byte.is_zero()) else {
            return self.write(&spread(&pointer, bytes.high), BYTE, byte);
        };
        let (mut pieces, mut offset) = (Vec::new(), 0);
        while let Some(ty) = types_at(offset, bytes).next() {
            pieces.push(Piece { offset, ty, value: Value::constant(0) });
            offset += i128::from(ty.bits / 8);
        }
        self.write_pieces(to, size, &pieces)
    }

    /// Loads the `bytes` bytes at `from` as a sequence of scalars, each as wide as possible without
    /// mixing the bytes of several writes.
    fn read_pieces(&mut self, from: &Value, bytes: i128) -> Vec<Piece> {
        let (mut pieces, mut offset) = (Vec::new(), 0);
        while offset < bytes {
            let pointer = from.moved(offset);
            let whole = types_at(offset, bytes).find(|&ty| !self.observe(&pointer, ty).is_mixed);
            let ty = whole.unwrap_or(BYTE);
            pieces.push(Piece { offset, ty, value: self.read(&pointer, ty).0.stored() });
            offset += i128::from(ty.bits / 8);
        }
        pieces
    }

    pub(crate) fn copy(&mut self, to: ExprId, from: ExprId, size: ExprId) -> Option<()> {
        let source = self.eval(from);
        self.require_known(&source)?;
        let Some(bytes) = self.short_size(size).filter(|_| !source.targets.is_empty()) else {
            let bytes = self.range(size);
            let byte = self.read(&spread(&source, bytes.high), BYTE).0;
            return self.fill(to, size, &Value::any(BYTE, byte.may_be_address()));
        };
        let source = Value { numbers: None, ..source };
        let mut pieces = self.read_pieces(&source, bytes);
        let target = self.eval(to);
        if self.may_be_shared(&target) {
            self.publish_objects(pieces.iter().flat_map(|it| it.value.targets.keys().copied()))?;
            let source = Value { numbers: None, ..self.eval(from) };
            pieces = self.read_pieces(&source, bytes);
        }
        self.write_pieces(to, size, &pieces)
    }
}
