// SPDX-License-Identifier: Apache-2.0
//! Atomic lvalues, bit-fields and thread-local objects in a program with threads.

use c_syntax::Annotation;
use cfa::threads::{AccessKind, MemoryOrder, Primitive, SharedAccess};
use cfa_passes::BitFieldAccess;

use super::lvalue::{Lvalue, Place};
use super::{Binding, Lower, Range, Type, Val};

impl Lower<'_> {
    /// Whether the program is linked with the models of threads.
    pub(super) fn has_threads(&self) -> bool {
        self.library_function(Primitive::Spawn.function()).is_some()
    }

    /// Starts an operation on an lvalue if that is atomic, and returns its first node.
    pub(super) fn begin_atomic(&mut self, lvalue: &Lvalue, range: Range) -> Option<cfa::NodeId> {
        let begin = lvalue.is_atomic.then(|| self.node_of_its_own(range))?;
        if let Place::Memory(address) = lvalue.place {
            let order = self.constant(MemoryOrder::SEQUENTIAL.0.into(), Type::int(self.machine));
            let object = Val::Int(address, Type::Pointer(Type::Void.into()));
            let arguments = vec![object, order.clone(), order];
            self.call_if_linked(Primitive::BeginAtomic.function(), arguments, range);
        }
        Some(begin)
    }

    /// Ends the operation on `lvalue` that [`Self::begin_atomic`] has started.
    pub(super) fn end_atomic(&mut self, lvalue: &Lvalue, begin: Option<cfa::NodeId>, range: Range) {
        if let (Some(_), Place::Memory(_)) = (begin, &lvalue.place) {
            self.call_if_linked(Primitive::EndAtomic.function(), Vec::new(), range);
        }
        self.end_uninterrupted(begin, range);
    }

    /// In a program with threads, emits an unsupported edge for an access to an `_Atomic`
    /// structure, union or multiword value.
    pub(super) fn refuse_atomic_aggregate(&mut self, lvalue: &Lvalue, range: Range) {
        let is_aggregate = matches!(lvalue.ty, Type::Record(_)) || lvalue.ty.is_multiword();
        if lvalue.is_atomic && is_aggregate && self.has_threads() {
            self.unsupported("an operator on an atomic object of this type", range);
        }
    }

    /// For race detection, records that the edges from index `first` on access the memory location
    /// that `lvalue` shares with adjacent bit-fields. Does nothing for other lvalues.
    pub(super) fn note_bit_field(&mut self, lvalue: &Lvalue, first: usize, kind: AccessKind) {
        if let (Place::Memory(unit), Some(bits)) = (&lvalue.place, lvalue.bits)
            && self.has_threads()
            && !self.before_start
        {
            let address = self.exprs.displace(*unit, bits.location.0.into());
            let bytes = self.exprs.constant(self.machine.size_type(), bits.location.1.into());
            let (edges, location) =
                (first..self.graph.edges.len(), SharedAccess { address, bytes, kind });
            self.annotations.bit_fields.push(BitFieldAccess { edges, location });
        }
    }

    /// Notes the object of the name that is declared at an offset, if it is thread-local.
    pub(super) fn note_thread_local(&mut self, at: u32, binding: &Binding) {
        if self.ast().annotations.get(&at).is_some_and(|all| all.contains(&Annotation::ThreadLocal))
            && let Binding::Place(Place::Memory(address), _) = *binding
        {
            self.memory.thread_locals.extend(self.exprs.as_address(address).map(|it| it.0));
        }
    }
}
