// SPDX-License-Identifier: Apache-2.0
//! Which objects on the heap an execution has lost.
//!
//! The search for pointers is conservative: temporaries count as roots, and so does a single byte of a
//! pointer. An object that it does not find is therefore leaked under any stricter definition too.

use cfa::Roots;

use crate::machine::Machine;
use crate::objects::{Byte, Kind, Provenance, Range, Value};

impl Machine<'_> {
    /// The live objects on the heap, among them the streams that the program has opened.
    pub(crate) fn allocated(&self) -> impl Iterator<Item = usize> {
        let all = &self.objects.all;
        (0..all.len()).filter(|&object| all[object].is_live && self.is_on_heap(object))
    }

    pub(crate) fn is_on_heap(&self, object: usize) -> bool {
        // The standard streams are declared objects.
        object >= self.module.objects.len()
            && matches!(self.objects.all[object].kind, Kind::Heap | Kind::Stream)
    }

    /// Whether a live object on the heap is certainly unreachable from `roots`.
    pub(crate) fn has_leak(&self, roots: Roots) -> bool {
        let reachable = cfa::reachable(self.root_objects(roots), |object| self.pointees(object));
        self.allocated().any(|object| !reachable.contains(&object))
    }

    /// The objects that are among `roots`, or to which a variable among them points.
    fn root_objects(&self, roots: Roots) -> Vec<usize> {
        let mut variables = self.stack.globals.clone();
        let mut objects = Vec::from_iter(0..self.objects.all.len());
        objects.retain(|&object| !self.is_on_heap(object));
        match roots {
            Roots::None => return Vec::new(),
            Roots::Static => objects.retain(|object| !self.stack.objects.contains(object)),
            Roots::StaticAndStack => {
                variables.extend(self.stack.frames.iter().flat_map(|frame| &frame.locals));
            }
        }
        objects.extend(variables.into_iter().filter_map(|value| self.pointee(value)));
        objects
    }

    pub(crate) fn pointee(&self, value: Value) -> Option<usize> {
        self.objects.locate(value).map(|(object, _)| object)
    }

    /// The objects to which the contents of `object` may point.
    pub(crate) fn pointees(&self, object: usize) -> Vec<usize> {
        let word = self.module.machine.size_type();
        let mut found = Vec::new();
        for (offset, byte) in self.objects.all[object].written_bytes() {
            if let Provenance::Object(target) = byte.provenance {
                found.push(target as usize);
            } else if byte.provenance == Provenance::ByAddress {
                found.extend(self.pointee(self.objects.load(Range { object, offset }, word)));
            }
        }
        found
    }

    /// The objects into which a whole pointer in `object` points.
    pub(crate) fn whole_pointees(&self, object: usize) -> Vec<usize> {
        let (word, holder) = (self.module.machine.size_type(), &self.objects.all[object]);
        let pointee = |(offset, byte): (u64, Byte)| {
            let fits = offset + u64::from(word.bits / 8) <= holder.size;
            let value = (fits && matches!(byte.provenance, Provenance::Object(_)))
                .then(|| self.objects.load(Range { object, offset }, word))?;
            let (target, offset) = self.objects.locate(value)?;
            (0..=self.objects.all[target].size.into()).contains(&offset).then_some(target)
        };
        holder.written_bytes().filter_map(pointee).collect()
    }
}
