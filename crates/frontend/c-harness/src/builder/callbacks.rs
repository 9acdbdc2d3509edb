// SPDX-License-Identifier: Apache-2.0
//! The functions that are passed for function pointers.

mod outputs;
mod sites;

use cfa::Allocation;
use cfa::types::{Function, Kind, Type};
use itertools::Itertools;

use super::{Builder, unnamed};
use crate::Unsupported;
use crate::listing::{LineKind, Purpose};
use crate::names::HeapFunction;
use crate::place::Place;

/// The name of a stub's parameter at a position.
fn parameter(at: usize) -> String {
    format!("argument_{}", at + 1)
}

/// The call of the C library that does the job of the callback `name`, if that manages memory.
/// If `is_context_last`, the first pointer is the memory, and otherwise the last.
fn heap_call(name: &str, function: &Function, is_context_last: bool) -> Option<String> {
    let integers =
        Vec::from_iter(function.params.iter().positions(|it| it.standard_integer().is_some()));
    let is_size = |&at: &usize| function.params[at].standard_integer().is_some_and(|it| it.is_size);
    let has_sizes = integers.iter().any(is_size);
    let sizes = integers.iter().copied().filter(|at| is_size(at) || !has_sizes);
    let sizes = Vec::from_iter(sizes.map(parameter));
    let mut pointers = function.params.iter().positions(|it| it.target().is_some()).map(parameter);
    let object = if is_context_last { pointers.next() } else { pointers.next_back() };
    Some(match (HeapFunction::named(name)?, &function.result.kind, &sizes[..]) {
        (HeapFunction::Reallocate, Kind::Pointer(_), [.., size]) => {
            format!("realloc({}, {size})", object?)
        }
        (HeapFunction::Allocate, Kind::Pointer(_), [count, size]) if !name.contains("align") => {
            format!("calloc({count}, {size})")
        }
        // A further number may ask for zeros.
        (HeapFunction::Allocate, Kind::Pointer(_), [size]) if integers.len() > 1 => {
            format!("calloc(1, {size})")
        }
        (HeapFunction::Allocate, Kind::Pointer(_), [.., size]) => format!("malloc({size})"),
        (HeapFunction::Free, Kind::Void, _) => format!("free((void *){})", object?),
        _ => return None,
    })
}

/// Whether a driver can stand in for the callback `name`. It cannot deliver pointers, other than new memory.
pub(crate) fn can_stub(name: &str, function: &Function) -> bool {
    let receives_pointer =
        |ty: &Type| ty.target().is_some_and(|it| it.target().is_some() && !it.qualifiers.constant);
    let has_plain_result =
        function.result.is_number() || matches!(function.result.kind, Kind::Void);
    heap_call(name, function, false).is_some()
        || has_plain_result && !function.params.iter().any(receives_pointer)
}

/// The position of the parameter that counts the bytes of the parameter `at`.
fn length_of(function: &Function, at: usize) -> Option<usize> {
    let target = function.params[at].target().filter(|target| target.is_byte())?;
    let integer = function.params.get(at + 1)?.standard_integer()?;
    (integer.is_size || target.is_number() && integer.ty.bits > 8).then_some(at + 1)
}

impl Builder<'_, '_> {
    /// Lets a function pointer point to a stub.
    pub(super) fn callback(
        &mut self,
        place: &Place,
        function: &Function,
    ) -> Result<(), Unsupported> {
        let key = format!("{} {}", self.code.function, place.subject);
        if let Some(name) = self.stubs.get(&key).cloned() {
            return self.store(place, &name);
        }
        let name = self.code.fresh_global(&format!("{}_stub", place.stem));
        self.stubs.insert(key, name.clone());
        let head = function.declare(&name, parameter).ok_or_else(|| unnamed(place))?;
        self.code.begin();
        let behaviour = match self.manage_memory(place, function) {
            Some(behaviour) => behaviour.to_owned(),
            None => {
                let reads = self.context.is_some() && self.read_arguments(place, function);
                let outputs = self.write_outputs(place, function)?;
                let effect = match (reads, &outputs[..]) {
                    (true, []) => "only reads its arguments".into(),
                    (false, []) => "changes nothing".into(),
                    _ => format!("changes only {}", outputs.join(" and ")),
                };
                format!("{effect}{}", self.return_any(place, function)?)
            }
        };
        self.code.define(&name, &format!("static {head}"));
        self.state(place, &format!("points to a function that {behaviour}"));
        self.store(place, &name)
    }

    /// Emits the body of a driver's allocator or deallocator, and returns what it does. `None` for
    /// any other callback.
    fn manage_memory(&mut self, place: &Place, function: &Function) -> Option<&'static str> {
        let is_member = !place.is_new;
        let context = self.context.as_mut()?;
        let frees = context.callbacks_free || is_member;
        if function.result.target().is_some() {
            context.is_context_last = function.params.last().is_some_and(Type::is_void_pointer);
        }
        let call = heap_call(place.last_name(), function, context.is_context_last)?;
        if function.result.target().is_some() {
            Some(self.allocate_memory(place, &call))
        } else if frees {
            self.code.line(format!("{call};"));
            Some("frees")
        } else {
            None
        }
    }

    /// Emits the body of an allocator that makes this `call`, and returns what it does.
    fn allocate_memory(&mut self, place: &Place, call: &str) -> &'static str {
        // Trials make the call fail, to learn how the library reports that.
        if self.is_trial() {
            self.code.line(format!("return {call};"));
            return "allocates";
        }
        let may_fail = self.unit.program.options.allocation == Allocation::MayFail;
        if may_fail {
            let flag = self.exception("fails", &place.path, Purpose::AllocatorFails, "");
            self.open_exception(&flag);
            self.code.line("return 0;");
            self.code.close();
        }
        self.code.line(format!("void *memory = {call};"));
        self.code.assume("memory != 0");
        self.code.line("return memory;");
        if may_fail { "allocates or fails" } else { "allocates without failing" }
    }

    /// Emits a read of the last byte of each buffer, of each string, and of the first byte of each other input.
    /// Returns whether there is any.
    fn read_arguments(&mut self, place: &Place, function: &Function) -> bool {
        let mut has_read = false;
        let has_length =
            function.params.iter().any(|it| it.standard_integer().is_some_and(|it| it.is_size));
        for (at, ty) in function.params.iter().enumerate() {
            let (Some(target), pointer) = (ty.target(), parameter(at)) else { continue };
            let is_data = target.is_number() || target.record().is_some();
            let (condition, offset) = match length_of(function, at).map(parameter) {
                Some(length) if is_data || target.qualifiers.constant => {
                    (format!("{pointer} && {length} > 0"), format!("{length} - 1"))
                }
                None if target.is_character() && target.qualifiers.constant && !has_length => {
                    self.read_string(
                        &pointer,
                        &pointer,
                        LineKind::Read { path: Some(place.path.clone()) },
                    );
                    has_read = true;
                    continue;
                }
                None if is_data => (pointer.clone(), "0".into()),
                _ => continue,
            };
            self.read(&condition, &pointer, &offset, Some(&place.path));
            has_read = true;
        }
        has_read
    }

    /// Emits the `return` of a stub, and returns the end of the sentence that describes the stub.
    fn return_any(
        &mut self,
        place: &Place,
        function: &Function,
    ) -> Result<&'static str, Unsupported> {
        match function.result.kind {
            Kind::Void => return Ok(""),
            Kind::Pointer(_) => {
                let value = self.code.nondet("pointer", "void *");
                self.code.line(format!("return {value};"));
                return Ok(" and returns any pointer; accesses through that are not decided");
            }
            _ => {}
        }
        let (variable, subject) =
            (self.code.fresh("result"), format!("the result of {}", place.subject));
        // Like `getc`, a function that gets at most a context can only be a source of input.
        let is_source =
            function.params.len() <= 1 && function.params.iter().all(Type::is_void_pointer);
        let purpose = if is_source { Purpose::Contents } else { Purpose::CallbackResult };
        let result = Place::variable(&variable, &function.result, subject).at_path(&place.path);
        self.value(&Place { purpose, ..result })?;
        self.code.line(format!("return {variable};"));
        Ok(" and returns any value")
    }
}
