// SPDX-License-Identifier: Apache-2.0
//! The functions that are passed for function pointers.

use cfa::types::{Function, Kind, Type};
use itertools::Itertools;

use super::{Builder, unnamed};
use crate::Unsupported;
use crate::listing::Purpose;
use crate::names::{HeapFunction, Name};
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

/// The name of the parameter or member that `place` is.
fn last_name(place: &Place) -> &str {
    place.path.rsplit(['.', '>']).next().unwrap_or_default()
}

/// What a callback may deliver through a pointer.
enum Output<'t> {
    /// One number of this type.
    Number(&'t Type),
    /// Bytes.
    Buffer {
        /// The number of the bytes, as an expression over the parameters of the stub.
        length: String,
        /// Whether the bytes are evidently input, which has no rules. Text may have to be terminated.
        is_input: bool,
    },
}

impl Output<'_> {
    /// What a stub writes through its parameter `at`, in words.
    fn description(&self, at: usize) -> String {
        match self {
            Self::Number(_) => format!("*{}", parameter(at)),
            Self::Buffer { length, .. } => format!("{length} bytes at {}", parameter(at)),
        }
    }
}

/// The output to which the parameter `at` of the callback `name` points, if any. Programs often omit `const` for
/// strings and for the data that they send, and a `void *` is mostly a context, so the name decides for those.
fn output_at<'t>(name: &Name, function: &'t Function, at: usize) -> Option<Output<'t>> {
    let target = function.params[at].target().filter(|target| !target.qualifiers.constant)?;
    if !target.is_byte() {
        return target.is_number().then_some(Output::Number(target));
    }
    let is_size = |at: usize| {
        function.params.get(at).and_then(Type::standard_integer).is_some_and(|it| it.is_size)
    };
    match length_of(function, at) {
        // The two sizes are those of `fread`. If the second is 0, it may rather be the offset of `pread`.
        Some(size) if name.is_source() && !target.is_number() && is_size(size + 1) => {
            let (size, count) = (parameter(size), parameter(size + 1));
            let length = format!("{size} * ({count} ? {count} : 1)");
            Some(Output::Buffer { length, is_input: false })
        }
        Some(length) if name.is_source() || target.is_number() && !name.is_sink() => {
            // A first `void *` may be a context, as in `read_register(void *device, size_t number)`.
            let may_be_context = at == 0 && !target.is_number();
            let is_input = name.is_plain_source() && !target.is_character() && !may_be_context;
            Some(Output::Buffer { length: parameter(length), is_input })
        }
        None if name.is_source() && target.is_number() => Some(Output::Number(target)),
        _ => None,
    }
}

impl<'a> Builder<'_, 'a> {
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
                let mut outputs = Vec::new();
                if self.context.is_some() {
                    outputs = self.write_outputs(place, function)?;
                }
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
        let call = heap_call(last_name(place), function, context.is_context_last)?;
        if function.result.target().is_some() {
            self.code.line(format!("void *memory = {call};"));
            self.code.assume("memory != 0");
            self.code.line("return memory;");
            Some("allocates without failing")
        } else if frees {
            self.code.line(format!("{call};"));
            Some("frees")
        } else {
            None
        }
    }

    /// Emits a read of the last byte of each buffer, and of the first byte of each other input.
    /// Returns whether there is any.
    fn read_arguments(&mut self, place: &Place, function: &Function) -> bool {
        let mut has_read = false;
        for (at, ty) in function.params.iter().enumerate() {
            let (Some(target), pointer) = (ty.target(), parameter(at)) else { continue };
            let is_data = target.is_number() || target.record().is_some();
            let (condition, offset) = match length_of(function, at).map(parameter) {
                Some(length) if is_data || target.qualifiers.constant => {
                    (format!("{pointer} && {length} > 0"), format!("{length} - 1"))
                }
                None if is_data => (pointer.clone(), "0".into()),
                _ => continue,
            };
            self.read(&condition, &pointer, &offset, Some(&place.path));
            has_read = true;
        }
        has_read
    }

    /// Emits stores of any values to the [outputs](output_at) of a stub. Returns their descriptions.
    fn write_outputs(
        &mut self,
        place: &Place,
        function: &Function,
    ) -> Result<Vec<String>, Unsupported> {
        let name = Name::new(last_name(place));
        let mut written = Vec::new();
        for at in 0..function.params.len() {
            let Some(output) = output_at(&name, function, at) else { continue };
            let pointer = parameter(at);
            let part = |text: &str, ty: &Type, purpose| {
                let variable = Place::variable(text, ty, format!("an output of {}", place.subject));
                Place { purpose, stem: pointer.clone(), ..variable.at_path(&place.path) }
            };
            let target = |text: &str, ty: &Type| Place {
                is_new: false,
                ..part(text, ty, Purpose::Contents)
            };
            match output {
                Output::Number(_) => self.code.open(&format!("if ({pointer})")),
                Output::Buffer { ref length, .. } => {
                    self.code.open(&format!("if ({pointer} && {length} > 0)"));
                }
            }
            let is_input = matches!(output, Output::Buffer { is_input: true, .. });
            if !is_input {
                let stores = self.code.fresh("stores");
                let boolean = Type { name: Some("_Bool".into()), ..Type::unnamed(Kind::Bool) };
                self.value(&part(&stores, &boolean, Purpose::CallbackStores))?;
                self.code.open(&format!("if ({stores})"));
            }
            match output {
                Output::Number(ty) => self.value(&target(&format!("*{pointer}"), ty))?,
                Output::Buffer { ref length, .. } => {
                    let index = self.code.open_loop(&format!("(size_t){length}"));
                    let byte = format!("((unsigned char *){pointer})[{index}]");
                    self.value(&target(&byte, &Type::byte()))?;
                    self.code.close_loop();
                }
            }
            if !is_input {
                self.code.close();
            }
            self.code.close();
            written.push(output.description(at));
        }
        Ok(written)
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
