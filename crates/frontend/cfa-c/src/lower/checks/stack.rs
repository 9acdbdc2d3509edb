// SPDX-License-Identifier: Apache-2.0
//! Records what the source declares on the stack, from which a pass derives the sizes of frames.

use cfa::FuncId;

use crate::ast::Range;
use crate::lower::lvalue::Place;
use crate::lower::{Binding, Lower};

impl Lower<'_> {
    /// Records the declaration of a named local, if that lies in memory.
    pub(in crate::lower) fn note_declared_object(&mut self, binding: &Binding, range: Range) {
        if let Binding::Place(Place::Memory(address), _) = *binding {
            let span = self.span(range);
            self.annotations.stack.objects.insert(address, span);
        }
    }

    /// Records what makes the frame of a function smaller or larger than its variables.
    pub(in crate::lower) fn note_frame(&mut self, func: FuncId) {
        let (span, stack) = (self.funcs[func.index()].span, &mut self.annotations.stack);
        // The syntax tree does not keep that specifier.
        let text =
            self.sources[span.file as usize].text.get(span.start as usize..span.end as usize);
        stack.with_registers.extend(text.is_none_or(|it| it.contains("register")).then_some(span));
        stack.variadic.extend(self.signatures[func.index()].variadic.then_some(span));
    }
}
