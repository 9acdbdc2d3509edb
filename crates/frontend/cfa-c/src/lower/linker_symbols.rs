// SPDX-License-Identifier: Apache-2.0
//! Objects that the program declares and does not define.
//!
//! Such a symbol may be a variable of a file that was not given. It may also come from the linker: a
//! number, or a place in or between other objects, whose declared type means nothing. A symbol that
//! looks like the latter is a place in a section, if that is known, and otherwise any address, at which
//! no access is supported. Any other is assumed to be an object of its own, except in
//! the operations that tell the difference. Those on constant addresses are found here, before they
//! are folded; a pass finds the others.

use c_sema::linker;
use cfa::firmware::LinkerSymbol;
use cfa::{ExprId, HavocOrigin, ObjectId, UndefinedFunctions};
use cfa_passes::describe_undefined;

use crate::ast::Range;
use crate::symbols::SymbolKey;
use crate::types::Type;

use super::Lower;
use super::lvalue::Place;

impl<'a> Lower<'a> {
    /// Whether neither the program nor the C library defines an object. In the competition's tasks,
    /// each declaration stands for a variable.
    pub(super) fn is_undefined_object(&self, key: SymbolKey<'a>) -> bool {
        self.options.undefined_functions != UndefinedFunctions::Competition
            && self.lacks_definition(key)
    }

    /// Whether nothing defines an object, and its type `ty` does not tell its size: an array without
    /// a length, or a structure or union without members.
    pub(super) fn has_unknown_size(&self, key: SymbolKey<'a>, ty: &Type) -> bool {
        let is_incomplete = match ty {
            Type::Array(_, length) => length.is_none(),
            Type::Record(index) => self.records[*index].members.is_none(),
            _ => false,
        };
        is_incomplete && self.lacks_definition(key)
    }

    fn lacks_definition(&self, key: SymbolKey<'a>) -> bool {
        self.file < self.library
            && self.symbols.get(key).is_some_and(|symbol| symbol.definition.is_none())
            && !c_libc::names::GLOBALS.iter().any(|(name, _)| *name == key.name)
    }

    /// The place of an undefined object if it is a symbol that the linker defines. Its address is
    /// arbitrary if only the name or type suggests such a symbol. `None` for an ordinary object.
    pub(super) fn linker_symbol(&mut self, key: SymbolKey<'a>, ty: &Type) -> Option<Place> {
        let (word, is_taken) = (self.machine.size_type(), self.preanalysis.is_symbol_taken(key));
        let place = match linker::linker_symbol(key.name, self.options) {
            Some(LinkerSymbol::Number(value)) => {
                return Some(Place::Memory(self.exprs.constant(word, value.into())));
            }
            Some(LinkerSymbol::Within(section, position)) => Some((section, position)),
            None if !linker::is_linker_symbol(key.name, ty, is_taken) => return None,
            Some(LinkerSymbol::Elsewhere) | None => None,
        };
        // A module for execution has no sections.
        if self.execution.is_some() {
            return Some(Place::Unmodelled(describe_undefined(key.name).into()));
        }
        let var = self.ghost(&format!("&{}", key.name), word, cfa::Scope::Global);
        let linker = &mut self.annotations.linker;
        match place {
            Some((section, position)) => linker.symbols.push((var, section, position)),
            None => linker.unplaced.entry(key.name.to_owned()).or_default().push(var),
        }
        let address = self.exprs.var(var, word);
        self.memory.pointers.insert(address);
        Some(Place::Memory(address))
    }

    /// The undefined object that a constant pointer points to.
    fn undefined_object(&self, pointer: ExprId) -> Option<ObjectId> {
        let (object, _) = self.exprs.as_address(pointer)?;
        self.annotations.undefined.contains(&object).then_some(object)
    }

    /// Converts a pointer to an integer, which exposes its object. The constant address of an
    /// object that no file defines becomes an unmodelled number.
    pub(super) fn exposed(&mut self, pointer: ExprId, range: Range) -> ExprId {
        let Some(object) = self.undefined_object(pointer) else {
            return self.exprs.expose(pointer);
        };
        // The passes take the number to be computed from what is assigned at its place.
        let var = self.temporary(self.machine.size_type());
        self.emit(cfa::Op::Assign { var, value: pointer }, range);
        let what =
            format!("address of {}", describe_undefined(&self.memory.objects[object.index()].name));
        let origin = HavocOrigin::Unmodelled { what: what.into() };
        self.any_integer(origin, self.machine.size_type(), range)
    }

    /// Emits an unsupported edge if two constant pointers that are compared or subtracted point to
    /// different objects, of which one is defined in no file.
    pub(super) fn relate_symbols(&mut self, pointers: [ExprId; 2], range: Range) {
        let [Some((one, _)), Some((other, _))] = pointers.map(|at| self.exprs.as_address(at))
        else {
            return;
        };
        let undefined = pointers.into_iter().find_map(|pointer| self.undefined_object(pointer));
        if let Some(object) = undefined
            && one != other
        {
            let symbol = describe_undefined(&self.memory.objects[object.index()].name);
            self.unsupported(format!("the position of {symbol}"), range);
        }
    }

    /// Emits an unsupported edge if `pointer` is a constant address outside the bounds of an object
    /// that no file defines.
    pub(super) fn confine_to_symbol(&mut self, pointer: ExprId, range: Range) {
        if let Some(object) = self.undefined_object(pointer)
            && let Some((_, offset)) = self.exprs.as_address(pointer)
            && let object = &self.memory.objects[object.index()]
            && !u64::try_from(offset).is_ok_and(|offset| offset <= object.size)
        {
            self.unsupported(
                format!("the memory around {}", describe_undefined(&object.name)),
                range,
            );
        }
    }
}
