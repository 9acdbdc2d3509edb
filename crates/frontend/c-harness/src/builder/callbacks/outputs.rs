// SPDX-License-Identifier: Apache-2.0
//! The stores of a stub: any values, to all that its pointers may reach.
//!
//! A callback with a name such as `read` evidently fills its buffer. Any other store is an exception.

use cfa::types::{Function, Kind, Type};
use itertools::Itertools;

use super::parameter;
use super::sites::{self, Site, Target};
use crate::builder::{Builder, storage};
use crate::listing::Purpose;
use crate::names::Name;
use crate::place::Place;
use crate::{Unsupported, WRITABILITY_TEST};

/// The number of elements that a callback may write through a pointer.
#[derive(PartialEq)]
enum Reach {
    One,
    /// An expression over the parameters of the stub.
    Elements(String),
    /// All up to the end of the object.
    Rest,
}

/// What a callback may deliver through a pointer.
struct Output {
    /// The type of an element.
    ty: Type,
    reach: Reach,
    /// Whether the values are evidently input, which has no rules. Text may have to be terminated.
    is_input: bool,
    /// Whether some call may pass constant memory, as programs do that omit `const`.
    may_be_constant: bool,
}

impl Output {
    /// What a stub writes through its parameter `at`, in words.
    fn description(&self, at: usize) -> String {
        let (pointer, unit) = (parameter(at), if self.ty.is_byte() { "bytes" } else { "elements" });
        match &self.reach {
            Reach::One => format!("*{pointer}"),
            Reach::Elements(count) => format!("{count} {unit} at {pointer}"),
            Reach::Rest => format!("the {unit} from {pointer} on"),
        }
    }
}

/// A callback, with the calls that may be its own.
struct Callback<'c, 'a> {
    name: Name,
    function: &'c Function,
    sites: Vec<Site<'c, 'a>>,
}

impl Callback<'_, '_> {
    fn is_size(&self, at: usize) -> bool {
        self.function.params.get(at).and_then(Type::standard_integer).is_some_and(|it| it.is_size)
    }

    /// The position of the parameter that measures the pointer `at`.
    fn length(&self, at: usize) -> Option<usize> {
        let params = &self.function.params;
        let may_measure = |&other: &usize| {
            let is_refuted = |site: &Site<'_, '_>| site.is_no_length(other, self.is_size(other));
            params.get(other).and_then(Type::standard_integer).is_some_and(|it| it.ty.bits > 8)
                && (self.sites.is_empty() || !self.sites.iter().all(is_refuted))
        };
        let before = at.checked_sub(1).filter(|&it| self.is_size(it) && at + 1 == params.len());
        // In `(first, length, second)`, the length is that of the first pointer.
        let before = before.filter(|&it| it == 0 || !self.is_buffer(it - 1));
        Some(at + 1).filter(may_measure).or(before.filter(may_measure))
    }

    fn is_buffer(&self, at: usize) -> bool {
        let is_handle = |site: &Site<'_, '_>| matches!(site.target(at), Target::Handle { .. });
        self.function.params[at].target().is_some() && !self.sites.iter().any(is_handle)
    }

    /// The output to which the parameter `at` points, if any.
    fn output(&self, at: usize) -> Option<Output> {
        let target = self.function.params[at].target().filter(|it| !it.qualifiers.constant)?;
        let is_void = target.kind == Kind::Void;
        if !target.is_number() && !is_void && target.record().is_none() {
            return None;
        }
        let length = self.length(at);
        // A first `void *` may be a context, as in `read_register(void *device, size_t number)`.
        let may_be_context = is_void && at == 0;
        let is_buffer = length.is_some_and(|it| {
            is_void && (!may_be_context || self.is_size(it) || self.name.is_source())
        });
        let is_writable = |found: &Target| match *found {
            Target::Nothing => false,
            Target::Handle { is_named } => is_buffer && !is_named,
            Target::Linked => is_buffer || target.record().is_some(),
            Target::Sized(_) | Target::Unsized => true,
        };
        let mut found = Vec::from_iter(self.sites.iter().map(|site| site.target(at)));
        if found.is_empty() {
            let is_data = target.is_number();
            found.push(if is_data { Target::Unsized } else { Target::Handle { is_named: false } });
        }
        let may_be_constant = found.iter().any(|it| !matches!(it, Target::Sized(_)));
        found.retain(is_writable);
        let (first, ty) = (*found.first()?, storage(target));
        let size = found.iter().all_equal().then_some(first);
        let element = ty.declare("")?;
        let reach = match (length, size) {
            // The two sizes are those of `fread`. If the second is 0, it may rather be the offset of `pread`.
            (Some(size), _)
                if is_void && size > at && self.is_size(size) && self.is_size(size + 1) =>
            {
                let (size, count) = (parameter(size), parameter(size + 1));
                let reach = Reach::Elements(format!("{size} * ({count} ? {count} : 1)"));
                return Some(Output { ty, reach, is_input: false, may_be_constant });
            }
            (Some(length), _) if ty.is_byte() && (!is_void || is_buffer) => {
                Reach::Elements(parameter(length))
            }
            (_, Some(Target::Sized(bytes))) if width(&ty) == Some(bytes) => Reach::One,
            (Some(length), _) if ty.is_number() && !ty.is_byte() => {
                let counts_bytes = self.sites.iter().any(|site| site.counts_bytes(length));
                let unit =
                    if counts_bytes { format!(" / sizeof({element})") } else { String::new() };
                Reach::Elements(parameter(length) + &unit)
            }
            (_, Some(Target::Sized(bytes))) if ty.is_byte() => Reach::Elements(bytes.to_string()),
            (_, Some(Target::Sized(bytes))) => {
                Reach::Elements(format!("{bytes} / sizeof({element})"))
            }
            _ if ty.record().is_some() => Reach::One,
            _ => Reach::Rest,
        };
        let is_input = self.name.is_plain_source()
            && length.is_some_and(|it| self.is_certain(at, it, &ty))
            && matches!(reach, Reach::Elements(_))
            && !target.is_character()
            && !may_be_context
            && ty.is_number();
        Some(Output { ty, reach, is_input, may_be_constant })
    }

    /// Whether the parameter `length` can hardly be anything but the number of the `elements` at `at`.
    fn is_certain(&self, at: usize, length: usize, elements: &Type) -> bool {
        let width = width(elements).unwrap_or(u64::MAX);
        let fits = |site: &Site<'_, '_>| match (site.target(at), site.constant(length)) {
            (Target::Sized(bytes), Some(count)) => count <= (bytes / width).into(),
            _ => false,
        };
        self.is_size(length) && elements.is_byte()
            || !self.sites.is_empty() && self.sites.iter().all(fits)
    }
}

/// The bytes of a number.
fn width(ty: &Type) -> Option<u64> {
    let bits = match ty.kind {
        Kind::Float(format) => Some(format.bits().bits),
        _ => ty.integer().map(|it| it.bits),
    };
    bits.map(|bits| bits.div_ceil(8).into())
}

impl Builder<'_, '_> {
    /// Emits the stores of the stub for the callback `place`. Returns their descriptions.
    pub(super) fn write_outputs(
        &mut self,
        place: &Place,
        function: &Function,
    ) -> Result<Vec<String>, Unsupported> {
        let sites = sites::find(self.callers, function);
        let callback = Callback { name: Name::new(place.last_name()), function, sites };
        let mut written = Vec::new();
        for at in 0..function.params.len() {
            let Some(output) = callback.output(at) else { continue };
            let is_hidden = output.ty.record().is_some_and(|record| {
                record.tag.as_ref().is_some_and(|tag| !self.code.unit().model.defines_tag(tag))
            });
            if is_hidden || self.is_trial() && !output.is_input {
                continue;
            }
            if output.is_input {
                self.write_through(&parameter(at), &output, place)?;
            } else {
                let flag = self.exception("stores", &place.path, Purpose::CallbackStores, "");
                self.open_exception(&flag);
                self.write_through(&parameter(at), &output, place)?;
                self.code.close();
            }
            written.push(output.description(at));
        }
        Ok(written)
    }

    /// Emits the stores to the `output` at a `pointer` of the `callback`.
    fn write_through(
        &mut self,
        pointer: &str,
        output: &Output,
        callback: &Place,
    ) -> Result<(), Unsupported> {
        let Output { ty, reach, .. } = output;
        let part = |text: &str, ty: &Type, is_new| {
            let variable = Place::variable(text, ty, format!("an output of {}", callback.subject));
            let (purpose, stem) = (Purpose::Contents, "output".into());
            Place { purpose, stem, is_new, ..variable.at_path(&callback.path) }
        };
        let element = ty.declare("").unwrap_or_default();
        self.code.open(&match reach {
            Reach::Elements(count) => format!("if ({pointer} && {count} > 0)"),
            Reach::One | Reach::Rest => format!("if ({pointer})"),
        });
        let count = match reach {
            Reach::One => None,
            Reach::Elements(count) => Some(format!("(size_t){count}")),
            Reach::Rest => {
                let room = self.code.fresh("room");
                self.value(&part(&room, &Type::size(self.unit.size_type()), true))?;
                if !ty.is_byte() {
                    self.code.assume(format!("{room} <= (size_t)-1 / sizeof({element})"));
                }
                self.assume_writable(pointer, &format!("{room} * sizeof({element})"));
                Some(room)
            }
        };
        if output.may_be_constant && !output.is_input && matches!(reach, Reach::Elements(_)) {
            self.assume_writable(pointer, "1");
        }
        match count {
            None => self.overwrite(&part(&format!("*{pointer}"), ty, false), callback)?,
            Some(count) => {
                let index = self.code.open_loop(&count);
                let text = format!("(({element} *){pointer})[{index}]");
                self.overwrite(&part(&text, ty, false), callback)?;
                self.code.close_loop();
            }
        }
        self.code.close();
        Ok(())
    }

    fn assume_writable(&mut self, pointer: &str, bytes: &str) {
        self.code.import("__CPROVER_w_ok", WRITABILITY_TEST.trim_end_matches(';'));
        self.code.assume(format!("!!(__CPROVER_w_ok({pointer}, {bytes}))"));
    }

    /// Gives any values to the numbers in a `place`, and to those that its members point to.
    fn overwrite(&mut self, place: &Place, callback: &Place) -> Result<(), Unsupported> {
        match &place.ty.kind {
            _ if place.ty.qualifiers.constant => {}
            Kind::Record(record) if !record.is_union => {
                for member in self.unit.members(record) {
                    let part = match member.name {
                        Some(name) => place.member(name, &member.ty, member.width),
                        None if member.ty.record().is_some_and(|it| it.is_union) => continue,
                        None => Place { ty: member.ty, ..place.clone() },
                    };
                    let part = Place { purpose: Purpose::Contents, ..part.at_path(&callback.path) };
                    self.overwrite(&part, callback)?;
                }
            }
            Kind::Pointer(target) if target.is_number() && !target.qualifiers.constant => {
                let (ty, reach) = (storage(target), Reach::Rest);
                let output = Output { ty, reach, is_input: false, may_be_constant: true };
                self.write_through(&place.text, &output, callback)?;
            }
            _ if self.unit.has_pointer(&place.ty) => {}
            _ => self.value(place)?,
        }
        Ok(())
    }
}
