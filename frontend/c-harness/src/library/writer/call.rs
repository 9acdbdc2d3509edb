// SPDX-License-Identifier: Apache-2.0
//! Writes one call: it builds the arguments, calls the function, and releases what the driver owns.

use std::collections::BTreeSet;

use cfa::IntTy;
use itertools::Itertools;

use super::{Object, Writer, declare, unused_name};
use crate::call::statement_of_call;
use crate::library::calls::{
    Argument, Buffer, Call, Count, Lifetime, MAX_SHIFT, Outcome, ROOM_EXTRA, ROOM_FACTOR, Values,
};
use crate::library::handles::{Creation, Memory};
use crate::library::statements::{Number, Size, Statement, substitute};
use crate::types::{Kind, Type};

/// What the driver does if a call reports failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnFailure {
    Continue,
    Return,
    /// The execution is of no further interest.
    Discard,
}

/// Where in a scenario a call is made.
#[derive(Clone, Copy)]
pub(super) struct Site<'s> {
    /// The object, and the second object if there is one.
    pub(super) objects: &'s [&'s Object],
    pub(super) on_failure: OnFailure,
    /// Whether the statements are in the outermost block.
    pub(super) is_outermost: bool,
}

impl<'s> Site<'s> {
    /// The site of an operation or a destructor.
    pub(super) fn on(objects: &'s [&'s Object]) -> Self {
        Self { objects, on_failure: OnFailure::Continue, is_outermost: false }
    }

    /// The site of a call on whose success all later calls rely.
    pub(super) fn before_loop(objects: &'s [&'s Object], on_failure: OnFailure) -> Self {
        Self { objects, on_failure, is_outermost: false }
    }
}

pub(super) fn write<'a>(
    writer: &mut Writer<'a>,
    call: &'a Call<'a>,
    site: Site<'_>,
) -> Vec<Statement> {
    let count = call.arguments.len();
    let mut own = CallWriter {
        writer,
        call,
        site,
        names: BTreeSet::new(),
        arguments: vec![String::new(); count],
        lengths: vec![String::new(); count],
        code: Vec::new(),
        cleanup: Cleanup::default(),
    };
    // An argument is built after those that it is computed from.
    let rank = |&at: &usize| match call.arguments[at] {
        Argument::End(_) | Argument::Buffer(Buffer { count: Count::RoomFor(_), .. }) => 2,
        Argument::Buffer(_) => 1,
        _ => 0,
    };
    for at in (0..count).sorted_by_key(rank) {
        let start = own.code.len();
        own.arguments[at] = own.argument(at);
        if own.is_built_once(at) {
            own.writer.frame.allocations.extend(own.code.drain(start..));
        }
    }
    own.assume_conditions();
    own.finish()
}

/// The statements that follow a call.
#[derive(Default)]
struct Cleanup {
    always: Vec<String>,
    on_success: Vec<String>,
    on_failure: Vec<String>,
}

/// Parameters are identified by their positions.
struct CallWriter<'w, 'a> {
    writer: &'w mut Writer<'a>,
    call: &'a Call<'a>,
    site: Site<'w>,
    /// The variables in the block of the call.
    names: BTreeSet<String>,
    /// The expression that is passed for each parameter.
    arguments: Vec<String>,
    /// For a number, its variable; for a buffer or string, its length.
    lengths: Vec<String>,
    code: Vec<Statement>,
    cleanup: Cleanup,
}

impl CallWriter<'_, '_> {
    /// Whether the argument is built before the loop: a buffer that an operation keeps, or its length.
    fn is_built_once(&self, at: usize) -> bool {
        let needs_it = |(position, argument): (usize, &Argument<'_>)| match argument {
            Argument::Buffer(Buffer { lifetime: Lifetime::Object, count, .. }) => {
                position == at || *count == Count::Parameter(at)
            }
            _ => false,
        };
        self.site.on_failure == OnFailure::Continue
            && self.call.arguments.iter().enumerate().any(needs_it)
    }

    /// Reserves the name of a variable, in the outermost block if `is_outer`.
    fn name(&mut self, wanted: &str, is_outer: bool) -> String {
        let name =
            unused_name(wanted, |name| self.names.contains(name) || self.writer.is_taken(name));
        self.names.insert(name.clone());
        if is_outer || self.site.is_outermost {
            self.writer.frame.names.insert(name.clone());
        }
        name
    }

    fn line(&mut self, text: String) {
        self.code.push(Statement::Line(text));
    }

    /// Builds an argument, and returns the expression to pass.
    fn argument(&mut self, at: usize) -> String {
        let param = &self.call.function.params[at];
        let target = param.ty.target().unwrap_or(&param.ty);
        match &self.call.arguments[at] {
            Argument::Object => pass(self.site.objects[0], target),
            Argument::SecondObject => pass(self.site.objects[1], target),
            Argument::Constant(value) => value.to_string(),
            Argument::Number(values) => {
                let name = self.name(param.name, self.is_built_once(at));
                self.number(&name, &param.ty, values);
                self.lengths[at].clone_from(&name);
                if param.ty.target().is_some() { format!("&{name}") } else { name }
            }
            Argument::Buffer(buffer) if buffer.is_cursor => {
                let start = self.buffer(at, target.target().unwrap_or(target), buffer);
                let cursor = self.name("cursor", self.is_built_once(at));
                self.line(format!("{} = {start};", declare(target, &cursor)));
                format!("&{cursor}")
            }
            Argument::Buffer(buffer) => self.buffer(at, target, buffer),
            &Argument::End(buffer) => {
                format!(
                    "{} + {}",
                    self.arguments[buffer].trim_start_matches('&'),
                    self.lengths[buffer]
                )
            }
            Argument::Output { is_allocated } => {
                let name = self.name(param.name, false);
                let zero =
                    if target.is_number() || target.target().is_some() { "0" } else { "{0}" };
                self.line(format!("{} = {zero};", declare(target, &name)));
                if *is_allocated {
                    self.cleanup.on_success.push(free(&name, target));
                }
                format!("&{name}")
            }
            Argument::Item => {
                let items =
                    self.writer.helper("items", None, |name| format!("static int {name}[2];"));
                let index = self.name(param.name, false);
                let ty = Type { name: Some("int".into()), ..Type::unnamed(Kind::Bool) };
                self.number(&index, &ty, &Values::Any);
                format!("&{items}[{index}]")
            }
            Argument::Callback(callback) => self.writer.callback(callback),
            Argument::Table(callbacks) => format!("&{}", self.writer.table(target, callbacks)),
            Argument::Stream => {
                let name = self.name(param.name, false);
                self.line(format!(r#"FILE *{name} = fopen("file", "r+");"#));
                self.code.push(Statement::Assume(name.clone()));
                self.cleanup.always.push(format!("fclose({name});"));
                name
            }
        }
    }

    /// Defines a number for a parameter of the type `passed`, which may be a pointer to it.
    fn number(&mut self, name: &str, passed: &Type<'_>, values: &Values<'_>) {
        let ty = passed.target().unwrap_or(passed);
        let mut conditions = Vec::new();
        let bounds = match values {
            Values::Any => None,
            Values::Quantity { is_positive } => {
                Some((i128::from(*is_positive), self.writer.max_length))
            }
            Values::Moderate => {
                let most = self.writer.max_length;
                conditions.push(format!("{name} >= -{most}.0 && {name} <= {most}.0"));
                None
            }
            Values::ShiftCount => Some((1, MAX_SHIFT)),
            Values::Enumerators(all) => {
                conditions.push(all.iter().map(|it| format!("{name} == {it}")).join(" || "));
                None
            }
        };
        let source = match (&ty.kind, bounds) {
            (Kind::Integer(integer), Some((least, most))) => {
                let most = i128::from(most).max(least);
                let unsigned = [8, 16].map(|bits| IntTy { bits, signed: false });
                let narrow = unsigned
                    .into_iter()
                    .find(|it| (most..=integer.ty.max()).contains(&IntTy::max(*it)));
                let chosen = narrow.unwrap_or(integer.ty);
                conditions.extend((chosen.min() < least).then(|| format!("{name} >= {least}")));
                conditions.extend((chosen.max() > most).then(|| format!("{name} <= {most}")));
                self.source(chosen)
            }
            (Kind::Integer(integer), None) => self.source(integer.ty),
            (Kind::Bool, _) => "bool",
            (Kind::Float, _) => "float",
            (Kind::Double, _) => "double",
            _ => "int",
        };
        self.code.push(Statement::Number(Number {
            name: name.into(),
            declaration: declare(ty, name),
            source,
            is_address_taken: passed.target().is_some(),
        }));
        if !conditions.is_empty() {
            self.code.push(Statement::Assume(conditions.join(" && ")));
        }
    }

    /// The end of the name of the `cpa_nondet_` function for an integer type.
    fn source(&self, ty: IntTy) -> &'static str {
        let (signed, unsigned) = match ty.bits {
            8 => ("char", "uchar"),
            16 => ("short", "ushort"),
            32 if self.writer.host.size_type().bits < 32 => ("long", "ulong"),
            32 => ("int", "uint"),
            _ => ("longlong", "ulonglong"),
        };
        if ty.signed { signed } else { unsigned }
    }

    fn buffer(&mut self, at: usize, element: &Type<'_>, buffer: &Buffer) -> String {
        let param = &self.call.function.params[at];
        let name = self.name(param.name, buffer.lifetime == Lifetime::Object);
        let is_text = buffer.count == Count::String || matches!(element.kind, Kind::Void);
        let mut target = if is_text {
            format!("char *{name}")
        } else {
            declare(&element.writable().pointer(), &name)
        };
        let release = format!("free({name});");
        match buffer.lifetime {
            Lifetime::Call => self.cleanup.always.push(release),
            Lifetime::Transferred => self.cleanup.on_failure.push(release),
            Lifetime::Object => {
                self.writer.frame.kept.push(name.clone());
                if self.site.on_failure == OnFailure::Return {
                    self.cleanup.on_failure.push(release);
                }
                if !self.is_built_once(at) && !self.site.is_outermost {
                    self.writer
                        .frame
                        .declarations
                        .push(Statement::Line(format!("{target} = NULL;")));
                    target.clone_from(&name);
                }
            }
        }
        self.lengths[at] = self.length(at, &name, &buffer.count);
        self.allocate(at, &name, target, buffer);
        let needs_cast = is_text && !element.is_character() && element.is_number();
        if needs_cast { format!("({}){name}", declare(&param.ty, "")) } else { name }
    }

    /// An expression for the number of elements of the buffer `name`.
    fn length(&mut self, at: usize, name: &str, count: &Count) -> String {
        match *count {
            Count::String => format!("strlen({name})"),
            Count::Fixed(count) => count.to_string(),
            Count::Parameter(length) => self.lengths[length].clone(),
            Count::RoomFor(input) => {
                format!("{ROOM_FACTOR} * (size_t){} + {ROOM_EXTRA}", self.lengths[input])
            }
            Count::Any => {
                let length = self.name("length", self.is_built_once(at));
                let ty = Type::size(self.writer.host.size_type());
                self.number(&length, &ty, &Values::Quantity { is_positive: false });
                length
            }
        }
    }

    fn allocate(&mut self, at: usize, name: &str, target: String, buffer: &Buffer) {
        let length = self.lengths[at].clone();
        match (&buffer.count, buffer.element_size) {
            (Count::String, _) => {
                self.code.push(Statement::String { target, max_length: self.writer.max_length })
            }
            (Count::RoomFor(_), _) | (_, None) => {
                self.line(format!("{target} = calloc({length}, sizeof *{name});"));
                self.code.push(Statement::Assume(name.into()));
            }
            (Count::Fixed(count), Some(element)) => {
                let size = Size { factor: count.saturating_mul(element), variable: None, extra: 0 };
                self.code.push(Statement::Bytes { target, size });
            }
            (Count::Any | Count::Parameter(_), Some(factor)) => {
                let size = Size {
                    factor,
                    variable: Some(length.clone()),
                    extra: buffer.is_terminated.into(),
                };
                self.code.push(Statement::Bytes { target, size });
                if buffer.is_terminated {
                    self.line(format!("{name}[{length}] = 0;"));
                }
            }
        }
    }

    fn assume_conditions(&mut self) {
        let argument = |name: &str| {
            let text =
                &self.arguments[self.call.function.params.iter().position(|it| it.name == name)?];
            Some(if text.contains(['&', '+', '(']) { format!("({text})") } else { text.clone() })
        };
        for condition in &self.call.conditions {
            self.code.push(Statement::Assume(substitute(&condition.text, argument)));
        }
    }

    /// Makes the call, and deals with its result.
    fn finish(mut self) -> Vec<Statement> {
        let result = self.invoke();
        let Cleanup { always, on_success, mut on_failure } = std::mem::take(&mut self.cleanup);
        let failure = self.call.function.effects.failure;
        let (mut failed, mut succeeded) = (failure.test(&result), failure.test_success(&result));
        self.code.extend(always.into_iter().map(Statement::Line));
        if failed.is_none()
            && matches!(self.call.outcome, Outcome::Creates(Creation::StoresPointer(_)))
        {
            let object = &self.site.objects[0].name;
            (failed, succeeded) = (Some(format!("!{object}")), Some(object.clone()));
        }

        match self.site.on_failure {
            OnFailure::Continue => {}
            OnFailure::Return => on_failure.push("return 0;".into()),
            OnFailure::Discard => {
                self.code.extend(succeeded.take().map(Statement::Assume));
                failed = None;
            }
        }
        if let Some(failed) = failed {
            self.when(&failed, &on_failure);
        }
        match succeeded {
            Some(succeeded) => self.when(&succeeded, &on_success),
            None => self.code.extend(on_success.into_iter().map(Statement::Line)),
        }
        self.code
    }

    /// Writes the call itself. Returns the variable with the result, which is empty if none is needed.
    fn invoke(&mut self) -> String {
        let Call { function, outcome, .. } = *self.call;
        let call = format!("{}({})", function.name, self.arguments.join(", "));
        if let Outcome::Creates(Creation::ReturnsPointer | Creation::ReturnsValue) = outcome {
            let object = self.site.objects[0].name.clone();
            self.code.push(Statement::Call(format!("{object} = {call};")));
            return object;
        }
        let matters = outcome != Outcome::Ignored
            || self.site.on_failure != OnFailure::Continue
            || self.call.transfers_ownership();
        if !matters || function.effects.failure.test("").is_none() {
            self.code.push(Statement::Call(statement_of_call(&call, &function.result)));
            return String::new();
        }
        let result = self.name("result", false);
        self.code
            .push(Statement::Call(format!("{} = {call};", declare(&function.result, &result))));
        self.cleanup.on_success.extend(match outcome {
            Outcome::Ignored | Outcome::Creates(_) => None,
            Outcome::Replaces => Some(format!("{} = {result};", self.site.objects[0].name)),
            Outcome::ReleasedBy("free") => Some(free(&result, &function.result)),
            Outcome::ReleasedBy(destructor) => Some(format!("{destructor}({result});")),
        });
        result
    }

    fn when(&mut self, condition: &str, statements: &[String]) {
        match statements {
            [] => {}
            [only] => self.line(format!("if ({condition}) {only}")),
            _ => self.line(format!("if ({condition}) {{ {} }}", statements.join(" "))),
        }
    }
}

/// The argument for a parameter that points to `target`, which is the object or a pointer to it.
fn pass(object: &Object, target: &Type<'_>) -> String {
    if object.memory == Memory::Caller || target.target().is_some() {
        format!("&{}", object.name)
    } else {
        object.name.clone()
    }
}

/// The statement that frees a `pointer` of the type `ty`.
fn free(pointer: &str, ty: &Type<'_>) -> String {
    let is_constant = ty.target().is_some_and(|target| target.qualifiers.constant);
    format!("free({}{pointer});", if is_constant { "(void *)" } else { "" })
}
