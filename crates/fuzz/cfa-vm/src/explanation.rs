// SPDX-License-Identifier: Apache-2.0
//! What the user is told about a failed check: the values of its operands, and the history of its object.

use cfa::{ExprId, ExprKind, Fault, Operands, Role, Scope, Span};

use crate::code::{Code, Guard};
use crate::failure::{FailureKind, Stop};
use crate::interpreter::number;
use crate::machine::Machine;
use crate::memory::{InvalidAccess, Kind, Object, Overrun};

/// Formats a number with a noun in the singular or plural: "1 byte", "2 bytes".
fn count(number: impl Into<i128>, noun: &str) -> String {
    match number.into() {
        1 => format!("1 {noun}"),
        number => format!("{number} {noun}s"),
    }
}

/// Says that the library accesses `bytes` bytes of a member array that has `room` for fewer.
fn describe_overrun(bytes: i128, room: i128) -> String {
    let [bytes, room] = [bytes, room].map(|it| count(it, "byte"));
    format!("access to {bytes}, where the member array has room for {room}")
}

/// What goes wrong in an operation such as "1 / 0", whose type has a name and so many bits.
fn describe_arithmetic(fault: Fault, operation: &str, type_name: &str, bits: u32) -> String {
    match fault {
        Fault::DivisionByZero => format!("the divisor is zero in {operation}"),
        Fault::DivisionOverflow => {
            format!("the quotient of {operation} does not fit in `{type_name}`")
        }
        Fault::ShiftCount => {
            format!("the count of {operation} is outside the range 0 to {}", bits - 1)
        }
        Fault::ShiftNegative => format!("the left operand of {operation} is negative"),
        _ => format!("{operation} does not fit in `{type_name}`"),
    }
}

impl Machine {
    /// Records the failure of the guard at the current instruction. Returns `Ok` if execution can
    /// continue after the fault.
    pub(crate) fn fail_guard(&mut self, code: &Code) -> Result<(), Stop> {
        let guard = code.guards[&self.pc()];
        let detail = |machine: &Self| machine.describe_operands(guard).unwrap_or_default();
        let kind = FailureKind::Fault(guard.fault);
        if guard.is_fatal {
            return Err(self.fail(kind, detail(self)));
        }
        self.survive(guard.fault, detail);
        Ok(())
    }

    /// Turns an invalid access into a failure of the current instruction. Other stops are unchanged.
    pub(crate) fn explain(&mut self, stop: Stop) -> Stop {
        let Stop::Access(access) = stop else { return stop };
        self.record_access(access, false);
        Stop::Failed
    }

    /// Records that the arguments of the current call allow an invalid access, which the library has not made.
    pub fn survive_access(&mut self, access: InvalidAccess) {
        if self.has_failed_here() {
            return;
        }
        self.record_access(access, true);
    }

    fn record_access(&mut self, access: InvalidAccess, is_survived: bool) {
        let object = access.window.map(|window| self.memory.object(window));
        let related = object.map_or(Vec::new(), |object| self.history(object));
        let static_object = match object.map(|object| &object.kind) {
            Some(&Kind::Static(id)) => Some(id),
            _ => None,
        };
        let mut detail = self.describe_access(access, object);
        if is_survived {
            detail += "; the function may make this access, although it does not in this run";
        }
        let object = object.map(|object| object.address);
        let failure = self.record(FailureKind::Fault(access.fault), is_survived, detail, related);
        (failure.static_object, failure.object) = (static_object, object);
    }

    /// Stops [watching](crate::Memory::watch_members) member arrays. If the library call
    /// `has_returned` and has overrun one of these arrays, records that failure.
    pub fn check_members(&mut self, has_returned: bool) {
        self.memory.members.clear();
        if let Some(Overrun { fault, room, needed }) =
            self.memory.overrun.take().filter(|_| has_returned)
        {
            self.survive(fault, |_| describe_overrun(needed.into(), room.into()));
        }
    }

    fn describe_access(&self, access: InvalidAccess, object: Option<&Object>) -> String {
        let Some(object) = object else {
            return match access.fault {
                Fault::NullDereference => "the pointer is null",
                Fault::InvalidFree => "the pointer is not the start of a heap object",
                Fault::InvalidPointer => "the pointer is uninitialized or points to no object",
                _ => "the pointer is far outside its object",
            }
            .into();
        };
        let (offset, name) =
            (access.address.wrapping_sub(object.address) as i64, self.describe_object(object));
        match access.fault {
            Fault::DoubleFree => format!("{name} is freed again"),
            Fault::InvalidFree if offset == 0 => format!("{name} is not on the heap"),
            Fault::InvalidPointer => format!("the page at offset {offset} of {name} is protected"),
            Fault::InvalidFree => format!("the pointer is at offset {offset} of {name}"),
            _ => format!("access to {} at offset {offset} of {name}", count(access.size, "byte")),
        }
    }

    pub(crate) fn describe_object(&self, object: &Object) -> String {
        let size = count(object.size, "byte");
        let what = match object.kind {
            Kind::Static(id) | Kind::Undefined(id) | Kind::Stack(Some(id)) => {
                let declared = &self.code.executable.module.objects[id.index()];
                if declared.role == Role::StringLiteral {
                    "a string literal"
                } else if declared.visible.is_some() {
                    return format!("`{}` ({size})", cfa::source_name(&declared.name));
                } else {
                    "an object"
                }
            }
            Kind::Stack(None) => "a stack object",
            Kind::Heap => "a heap object",
            Kind::Library(what) => what,
            Kind::None | Kind::Continuation(_) => "an object",
        };
        format!("{what} of {size}")
    }

    /// Where the lifetime of an object has begun and ended.
    fn history(&self, object: &Object) -> Vec<(Span, &'static str)> {
        let (start, end) = match object.kind {
            Kind::Heap | Kind::Library(_) => (object.created_at, "freed here"),
            Kind::Stack(None) => (object.created_at, "its lifetime ends here"),
            _ => (None, "its lifetime ends here"),
        };
        let events = [(start, "allocated here"), (object.ended_at, end)];
        events.into_iter().filter_map(|(pc, role)| Some((self.code.span(pc?), role))).collect()
    }

    fn describe_operands(&self, Guard { fault, operands, .. }: Guard) -> Option<String> {
        let exprs = &self.code.executable.module.exprs;
        Some(match (fault, operands) {
            (Fault::NullDereference, _) => "the pointer is null".into(),
            (Fault::UnrelatedPointers, _) => "the pointers do not point into one object".into(),
            (Fault::PointerLeavesObject, _) => "the pointer is outside its object".into(),
            (Fault::IncompatibleCall, _) => {
                "the call does not fit the definition of the function".into()
            }
            (_, Operands::Binary(operator, left, right)) => {
                let operation = format!("{} {operator} {}", self.value(left)?, self.value(right)?);
                let (ty, machine) = (exprs.ty(left), self.code.executable.module.machine);
                describe_arithmetic(fault, &operation, machine.name_of(ty), ty.bits)
            }
            (_, Operands::Conversion { value, format, to }) => {
                let value = self.value(value)?;
                let value = format.map_or(value.to_string(), |ty| cfa::floats::decimal(ty, value));
                format!("{value} is outside the range {} to {}", to.min(), to.max())
            }
            (_, Operands::Index { index, length }) => {
                let elements = count(self.value(length)?, "element");
                format!("index {} is outside an array of {elements}", self.value(index)?)
            }
            (_, Operands::Room { bytes, room }) => {
                describe_overrun(self.value(bytes)?, self.value(room)?)
            }
            (_, Operands::Value(value)) => format!("the operand is {}", self.value(value)?),
            _ => return None,
        })
    }

    /// Evaluates `expr` in the innermost stack frame, for an error message. `None` if `expr` is too
    /// deep, contains the address of a declared object, or cannot be evaluated.
    fn value(&self, expr: ExprId) -> Option<i128> {
        let (module, frame) = (&self.code.executable.module, self.frame());
        if !self.is_plain(expr, 0) {
            return None;
        }
        let mut is_known = true;
        let value = cfa::eval(&module.exprs, expr, &mut |var| {
            let cfa::Var { scope, ty, .. } = module.vars[var.index()];
            let bits = if scope == Scope::Global {
                self.code.globals.get(&var).map(|global| self.state.globals[global.index()])
            } else {
                let register = self.code.function(frame.function).variables.get(&var);
                register.map(|register| self.registers[frame.first_register + register.index()])
            };
            is_known &= bits.is_some();
            number(bits.unwrap_or(0), ty)
        });
        value.ok().filter(|_| is_known)
    }

    /// Whether an expression at some depth is shallow and has no address of a declared object.
    fn is_plain(&self, expr: ExprId, depth: usize) -> bool {
        const MAX_DEPTH: usize = 12;
        let exprs = &self.code.executable.module.exprs;
        depth < MAX_DEPTH
            && !matches!(exprs.get(expr).kind, ExprKind::Pointer(cfa::PointerExpr::Address(..)))
            && exprs.operands(expr).all(|operand| self.is_plain(operand, depth + 1))
    }
}
