// SPDX-License-Identifier: Apache-2.0
//! Explains a counterexample: the operands of the faulty operation and the history of its object.

use cfa::{
    AllocKind, Declaration, ExprId, Fault, Guard, IntTy, Operands, Program, Span, source_name,
};
use cpa_core::interleaving::{Ending, Interleaving};
use cpa_core::{Check, CheckKind, Counterexample};
use itertools::Itertools;
use program_interp::{Interpreter, PossibleViolation};

use crate::count;
use crate::final_state::final_state;
use crate::needs::{Condition, conditions};
use crate::objects::{Origin, identifier, resolve};
use crate::path::{PathStep, Tracer};
use crate::runs::{Priority, Reproducer};
use crate::schedule::{self, ScheduledStep};
use crate::source::{Excerpt, SourceMap, is_word};
use crate::{assertion, counterexample, external};

/// The number of enclosing calls that are pointed out.
pub const MAX_CALLERS: usize = 3;

/// The role of an enclosing call among the [related places](Violation::related).
pub const CALLER_ROLE: &str = "in this call";
/// The role of the allocation of an object among the [related places](Violation::related).
pub const ALLOCATION_ROLE: &str = "allocated here";

/// The number of places where a handler has run that are pointed out.
const MAX_INTERRUPTIONS: usize = 2;

/// A counterexample prepared for output.
#[derive(Clone, Debug, Default)]
pub struct Violation {
    /// What goes wrong, with the values of the operands.
    pub detail: String,
    /// Other places with their roles, such as where the object was freed.
    pub related: Vec<(Excerpt, String)>,
    /// What the violation may have in common with others.
    pub root_cause: Option<crate::root_cause::RootCause>,
    /// The test case that shows the violation, if there is one in place of a path. `steps` then
    /// holds only the error.
    pub reproducer: Option<Reproducer>,
    /// For a test case: the operation that fails, if that is the user's, with its fault unless it is an assertion.
    pub failure: Option<(cfa::Span, Option<cfa::Fault>)>,
    /// For a test case: the calls that are active at the failure, outermost first, each with the
    /// name of the calling function. A very deep stack lacks its outermost calls.
    pub call_stack: Vec<(Excerpt, String)>,
    /// For a library: the lines of a C program whose calls lead to the violation.
    pub calls: Vec<String>,
    /// The inputs as lines.
    pub inputs: Vec<String>,
    /// The conditions on unmodelled values under which the violation occurs; empty unless it was
    /// found as a possible violation.
    pub needs: Vec<Condition>,
    /// The error trace at source level, ending with the failing operation.
    pub steps: Vec<PathStep>,
    /// The steps of the threads, if the execution has several. `steps` then holds only the error.
    pub schedule: Vec<ScheduledStep>,
    /// The number of steps beyond the recorded prefix.
    pub further: u64,
    /// The result of native execution, if attempted: what was observed, or the reason for failure.
    pub confirmation: Option<Result<String, String>>,
}

impl Violation {
    /// Explains the counterexample of a check.
    pub fn new(
        program: &Program,
        sources: &SourceMap<'_>,
        check: &Check,
        run: &Counterexample,
    ) -> Self {
        let guard = failed_guard(program, run);
        let mut tracer = Tracer::new(program, sources, run);
        let steps = tracer.trace(check.span, guard);
        let interleaving = run.interleaving.as_deref();
        let is_needed = |guard: &&Guard| {
            interleaving.is_none() && (run.rest.is_some() || guard.fault.is_leak())
        };
        let replayed = guard.filter(is_needed).map(|_| final_state(program, run));
        let mut explainer =
            Explainer { program, tracer: &tracer, replayed, given: None, related: Vec::new() };
        let mut of_threads = None;
        if let Some(interleaving) = interleaving {
            explainer.given = Some(operand_values(interleaving, guard));
            (of_threads, explainer.related) = schedule::explain(sources, interleaving, check.span);
        }
        let detail = match &check.kind {
            CheckKind::Call(name) if cfa::assertions::AssertionFunction::named(name).is_some() => {
                Some(assertion::failure(program, check, run.end(program)))
            }
            CheckKind::Call(name) => Some(format!("`{name}` is called")),
            CheckKind::Label(name) => Some(format!("the label `{name}` is reached")),
            _ => of_threads.or_else(|| guard.and_then(|guard| explainer.detail(guard))),
        };
        let mut related = explainer.related;
        let callers = tracer.own_callers().filter(|&call| call != check.span && run.rest.is_none());
        for call in callers.unique().take(MAX_CALLERS) {
            related.push((call, CALLER_ROLE.into()));
        }
        if let Some(check) = tracer.last_call.check
            && run.rest.is_none()
        {
            related.retain(|&(span, _)| span != check);
            related.extend(tracer.last_call.describe(program));
        }
        let interruptions = external::interruptions(program, run).into_iter().rev();
        related.extend(interruptions.unique().take(MAX_INTERRUPTIONS));
        related.retain(|(span, _)| program.is_users(*span));
        Self {
            root_cause: None,
            detail: detail.unwrap_or_else(|| "it happens here".into()),
            related: related
                .into_iter()
                .map(|(span, role)| (sources.excerpt(span), role))
                .collect(),
            reproducer: None,
            failure: None,
            call_stack: Vec::new(),
            calls: Vec::new(),
            inputs: counterexample::inputs(program, sources, run),
            needs: Vec::new(),
            steps,
            schedule: interleaving.map(|it| schedule::steps(sources, it)).unwrap_or_default(),
            further: run.rest.as_ref().map_or(0, |rest| rest.steps),
            confirmation: None,
        }
    }

    /// Explains a possible violation of a check.
    pub fn possible(
        program: &Program,
        sources: &SourceMap<'_>,
        check: &Check,
        possible: &PossibleViolation,
    ) -> Self {
        let needs = conditions(program, sources, &possible.needs);
        Self { needs, ..Self::new(program, sources, check, &possible.run) }
    }

    /// The lines that show the test case or the program of calls, if there is one.
    pub fn how_to_reproduce(&self) -> Vec<String> {
        let mut lines = self.reproducer.as_ref().map(Reproducer::lines).unwrap_or_default();
        if !self.calls.is_empty() {
            let meaning = if lines.is_empty() { "" } else { ", and are the `main` of ./program" };
            lines.push(format!("These calls lead to it{meaning}:"));
            lines.extend(self.calls.iter().map(|line| format!("  {line}")));
        }
        lines
    }

    /// The rank of this violation in the output.
    pub(crate) fn priority(&self) -> Priority {
        self.reproducer.as_ref().map(|reproducer| reproducer.priority).unwrap_or_default()
    }

    /// The conditions on unmodelled values as one clause, such as "if `getpid()` at f.c:12:7
    /// returns 0". The last condition is named, since it tends to be the nearest to the fault.
    pub fn condition(&self) -> String {
        match &self.needs[..] {
            [] => "if unmodelled values suit it".into(),
            [only] => format!("if {}", only.text),
            [others @ .., last] => {
                format!("if {} (and {})", last.text, count(others.len(), "more condition"))
            }
        }
    }
}

/// The guard at whose target a counterexample ends, if it ends at one.
pub(crate) fn failed_guard<'a>(program: &'a Program, run: &Counterexample) -> Option<&'a Guard> {
    let end = Some(run.end(program));
    program.guards.iter().find(|guard| guard.target == end)
}

/// The operands of the guard that an execution with threads fails, with their values.
fn operand_values(interleaving: &Interleaving, guard: Option<&Guard>) -> Vec<(ExprId, i128)> {
    let (Ending::Failure { operands: values, .. }, Some(&Guard { mut operands, .. })) =
        (&interleaving.ending, guard)
    else {
        return Vec::new();
    };
    operands.exprs_mut().into_iter().map(|expr| *expr).zip(values.iter().copied()).collect()
}

struct Explainer<'a> {
    program: &'a Program,
    tracer: &'a Tracer<'a>,
    /// The result of [`final_state`], from which operand values are read. The outer `None` means
    /// that no replay was needed, and the inner one that the replay exceeded its limits.
    replayed: Option<Option<Interpreter>>,
    /// For an execution with threads, the recorded values of the failed guard's operands. No other
    /// values are then available.
    given: Option<Vec<(ExprId, i128)>>,
    related: Vec<(Span, String)>,
}

impl<'a> Explainer<'a> {
    fn value(&self, expr: ExprId) -> Option<i128> {
        if let Some(given) = &self.given {
            return given.iter().find(|(own, _)| *own == expr).map(|&(_, value)| value);
        }
        let Some(replayed) = &self.replayed else { return Some(self.tracer.eval(expr)) };
        let (machine, mut is_known) = (replayed.as_ref()?, true);
        let value = cfa::eval(&self.program.exprs, expr, &mut |var| {
            let value = machine.variable(var);
            is_known &= value.is_some();
            value.unwrap_or(0)
        });
        if is_known { value.ok() } else { None }
    }

    fn detail(&mut self, guard: &Guard) -> Option<String> {
        let program = self.program;
        let text = program.text(guard.span).trim_start_matches('(');
        let (name, after) = text.split_at(text.find(|c| !is_word(c)).unwrap_or(text.len()));
        let named = resolve(program, name, guard.span);
        if let Some(detail) = self.undeclared_device(guard) {
            return Some(detail);
        }
        Some(match (guard.fault, guard.operands) {
            (Fault::NullDereference, _) => "the pointer is null".into(),
            (Fault::InvalidPointer, _) => {
                "the pointer is uninitialized or points to no object".into()
            }
            (Fault::UninitializedRead, _) => {
                self.declared(
                    named.filter(|found| after.is_empty() || !found.is_pointer_variable()),
                );
                "this value has not been initialized".into()
            }
            (Fault::IncompatibleCall, operands) => {
                let callee = match operands {
                    Operands::Value(pointer) => self.function_at(self.value(pointer)?)?,
                    _ => name,
                };
                self.declared(named);
                self.callee(callee, guard.span)
            }
            (Fault::UnrelatedPointers, Operands::Binary(_, a, b)) => {
                let [a, b] = [self.value(a)?, self.value(b)?]
                    .map(|address| self.tracer.objects.pointer(program, address as u64));
                format!("the pointers are {a} and {b}")
            }
            (fault, Operands::Binary(operator, a, b)) => arithmetic(
                program,
                fault,
                self.value(a)?,
                operator,
                self.value(b)?,
                program.exprs.ty(a),
            ),
            (_, Operands::Conversion { value, format, to }) => {
                let value = self.value(value)?;
                let value = format.map_or(value.to_string(), |ty| cfa::floats::decimal(ty, value));
                format!("{value} is outside the range {} to {}", to.min(), to.max())
            }
            (_, Operands::Index { index, length }) => {
                self.declared(named.filter(|found| !found.is_pointer_variable()));
                let elements = count(self.value(length)?, "element");
                format!("index {} is outside an array of {elements}", self.value(index)?)
            }
            (_, Operands::Room { bytes, room }) => {
                let [bytes, room] =
                    [self.value(bytes)?, self.value(room)?].map(|it| count(it, "byte"));
                format!("access to {bytes}, where the member array has room for {room}")
            }
            (fault, Operands::Access { address, base, bytes }) => {
                self.access(fault, self.value(address)?, self.value(base)?, self.value(bytes)?)?
            }
            (Fault::MemoryLeak, Operands::Value(base)) => {
                format!(
                    "{} is not freed and no longer reachable",
                    self.object(self.value(base)?, guard.fault)?
                )
            }
            (Fault::UnfreedMemory, Operands::Value(base)) => {
                format!("{} is not freed", self.object(self.value(base)?, guard.fault)?)
            }
            (Fault::SignedOverflow | Fault::UnsignedOverflow, Operands::Value(value)) => {
                format!(
                    "-({}) does not fit in `{}`",
                    self.value(value)?,
                    program.machine.name_of(program.exprs.ty(value))
                )
            }
            (Fault::ArrayLength, Operands::Value(length)) => {
                format!("the length is {}", self.value(length)?)
            }
            (Fault::StackOverflow, Operands::Value(size)) => {
                format!(
                    "this takes {} bytes, which is more than the stack has left",
                    self.value(size)?
                )
            }
            (Fault::StackOverflow, _) => "the active calls take more than the stack has".into(),
            (_, Operands::Value(value)) => format!("the operand is {}", self.value(value)?),
            (_, Operands::Cycle(_)) => "its state repeats, so it goes on for ever".into(),
            (Fault::Deadlock, _) => "the only thread waits, and nothing will wake it".into(),
            (
                _,
                Operands::None
                | Operands::Probe(_)
                | Operands::Shared(_)
                | Operands::Variant { .. },
            ) => return None,
        })
    }

    /// The name of the function at an address.
    fn function_at(&self, address: i128) -> Option<&'a str> {
        let object = self.program.objects.iter().find(|it| i128::from(it.addr) == address)?;
        Some(source_name(&object.name))
    }

    /// The message for a `call` whose type is incompatible with the function `name`. Also records
    /// the function's definition as a related location.
    fn callee(&mut self, name: &str, call: Span) -> String {
        let program = self.program;
        let definitions = program.funcs.iter().filter(|func| {
            source_name(&func.name) == name && func.body.is_some() && program.is_users(func.span)
        });
        // Several files may have a static function of that name.
        let Some(definition) = definitions.max_by_key(|func| func.span.file == call.file) else {
            return format!("the call does not fit the type of `{name}`");
        };
        let text = program.text(definition.span);
        let head = text.split('{').next().unwrap_or(text).trim_end();
        let end = definition.span.start + head.len() as u32;
        self.related.push((Span { end, ..definition.span }, format!("`{name}` is defined here")));
        let code = head.lines().filter(|line| !line.starts_with('#'));
        format!("the call does not fit `{}`", code.flat_map(str::split_whitespace).join(" "))
    }

    /// A hint to use `--device-memory` if the access that fails `guard` may be aimed at an
    /// undeclared device register, for example at a constant address.
    fn undeclared_device(&self, guard: &Guard) -> Option<String> {
        let Operands::Access { address, .. } = guard.operands else { return None };
        let (program, value) = (self.program, self.value(address)?);
        let has_devices = !program.options.firmware.device_memory.is_empty();
        let is_constant = program.exprs.as_const(address).is_some();
        let is_bare_metal = !program.machine.is_linux;
        let may_be_meant = match guard.fault {
            Fault::InvalidPointer => is_constant || is_bare_metal || has_devices,
            Fault::NullDereference => is_constant && is_bare_metal,
            _ => false,
        };
        let advice = if has_devices { "extend" } else { "declare it with" };
        (may_be_meant && value != 0).then(|| {
            format!("no object is at {value:#x}; if a device is, {advice} --device-memory")
        })
    }

    fn access(&mut self, fault: Fault, address: i128, base: i128, bytes: i128) -> Option<String> {
        let offset =
            IntTy { signed: true, ..self.program.machine.size_type() }.wrap(address - base);
        let object = self.object(base, fault);
        Some(match (fault, object) {
            (Fault::PointerLeavesObject, None) => "a null pointer is moved".into(),
            (Fault::DoubleFree, object) => format!("{} is freed again", object?),
            (Fault::InvalidFree, None) => "the pointer is not the start of a heap object".into(),
            (Fault::InvalidFree, Some(object)) if offset == 0 => {
                format!("{object} is not on the heap")
            }
            (
                Fault::InvalidFree | Fault::PointerWraparound | Fault::PointerLeavesObject,
                Some(object),
            ) => {
                format!("the pointer is at offset {offset} of {object}")
            }
            (Fault::UseAfterFree | Fault::UseAfterScope, object) if bytes == 0 => {
                format!("the call is given a pointer to {}", object?)
            }
            (_, object) => {
                format!("access to {} at offset {offset} of {}", count(bytes, "byte"), object?)
            }
        })
    }

    /// Describes the object at an address, and records where its lifetime begins and ends.
    fn object(&mut self, base: i128, fault: Fault) -> Option<String> {
        let object = self.tracer.objects.all.get(&(base as u64))?;
        let size = count(object.size, "byte");
        if let Some(declaration @ Declaration { name, visible, .. }) =
            object.declaration(self.program)
        {
            self.declared(Some(declaration));
            if fault == Fault::UseAfterScope {
                let end = Span { start: visible.end - 1, ..*visible };
                self.related.push((end, format!("the scope of `{name}` ends here")));
            }
            return Some(format!("`{name}` ({size})"));
        }
        let what = match object.origin {
            Origin::Fixed(fixed) if fixed.role == cfa::Role::StringLiteral => "a string literal",
            Origin::Fixed(_) => "an object",
            Origin::Allocated(AllocKind::Arguments, _) => "the argument vector",
            Origin::Allocated(AllocKind::Static, _) => "a string from the environment",
            Origin::Allocated(AllocKind::Library, _) => "a library object",
            Origin::Allocated(AllocKind::ReadOnly, _) => {
                "a read-only mapping or string of the library"
            }
            Origin::Allocated(kind, span) => {
                self.related.push((span, ALLOCATION_ROLE.into()));
                if kind == AllocKind::Heap { "a heap object" } else { "a stack object" }
            }
        };
        self.related.extend(object.freed.map(|span| (span, "freed here".into())));
        Some(format!("{what} of {size}"))
    }

    fn declared(&mut self, declaration: Option<&Declaration>) {
        self.related.extend(declaration.and_then(|found| {
            Some((identifier(self.program, found)?, format!("`{}` is declared here", found.name)))
        }));
    }
}

fn arithmetic(
    program: &Program,
    fault: Fault,
    a: i128,
    operator: &str,
    b: i128,
    ty: IntTy,
) -> String {
    let operation = format!("{a} {operator} {b}");
    match fault {
        Fault::DivisionByZero => format!("the divisor is zero in {operation}"),
        Fault::DivisionOverflow => {
            format!("the quotient of {operation} does not fit in `{}`", program.machine.name_of(ty))
        }
        Fault::ShiftCount => {
            format!("the count of {operation} is outside the range 0 to {}", ty.bits - 1)
        }
        Fault::ShiftNegative => format!("the left operand of {operation} is negative"),
        _ => format!("{operation} does not fit in `{}`", program.machine.name_of(ty)),
    }
}
