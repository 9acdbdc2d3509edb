// SPDX-License-Identifier: Apache-2.0
//! Writes, from an entry and a prototype, C code that calls the function with exactly the memory
//! that the entry grants, and checks what the entry promises. It uses the helpers of `runtime.c`.

use std::collections::BTreeMap;

use c_spec::{Clause, Entry, Expr, Extent, Member, Operand, Operator, Parameter, Resource, State};
use c_spec::{Storage, Value, library};

use crate::headers::{Kind, Prototype, Type};
use crate::table::{Access, access_of, results};

/// Statements that set an argument, by the kind and name of its parameter, such as `text path`.
pub(crate) type Defaults = BTreeMap<String, &'static str>;

/// What observes a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Monitor {
    /// Inaccessible pages around the places, and checks of the results.
    Pages,
    /// Valgrind's Memcheck, which sees what the call inspects and keeps.
    Memcheck,
}

/// Generates C code that calls the function `name` and checks at run time that the call obeys
/// `entry`. The code is the body of a variadic function whose last named parameter is `unused`.
/// `setup` has statements that change the default arguments.
pub(crate) fn generate(
    name: &str,
    entry: &Entry,
    prototype: &Prototype,
    defaults: &Defaults,
    setup: &str,
    monitor: Monitor,
) -> String {
    let mut generator = Generator {
        entry,
        prototype,
        places: Vec::new(),
        before: Vec::new(),
        buffers: Vec::new(),
        after: Vec::new(),
    };
    generator.clauses(&entry.clauses, "1");
    generator.check_process();
    let definitions = if monitor == Monitor::Memcheck {
        generator.define_inputs(&entry.clauses, "1")
    } else {
        Vec::new()
    };

    let mut lines = Vec::from_iter(
        (0..entry.parameters.len())
            .map(|position| generator.declare(Parameter(position), defaults)),
    );
    lines.push(format!("{setup};"));
    let places = Vec::from_iter(generator.places.iter().enumerate());
    lines.extend(places.iter().map(|(number, _)| format!("struct place place_{number} = {{0}};")));
    lines.extend_from_slice(&generator.before);
    // A pointer in memory is replaced before that memory is copied.
    lines.extend_from_slice(&generator.buffers);
    let (direct, nested): (Vec<_>, Vec<_>) =
        places.iter().partition(|(_, operand)| matches!(operand, Operand::Argument(_)));
    let relocate = if monitor == Monitor::Memcheck { "move_to_heap" } else { "confine" };
    for (number, operand) in nested.into_iter().chain(direct) {
        // The library may keep more in a handle than its type shows.
        let is_used =
            |clause: &Clause| matches!(clause, Clause::Uses(_, it) if it.operand == *operand);
        if entry.clauses.iter().any(is_used) {
            continue;
        }
        let (pointer, holder) = (generator.lvalue(operand), entry.name_of(operand.parameter()));
        lines.push(format!("if ({holder}) {pointer} = {relocate}(&place_{number}, {pointer});"));
    }

    let call = format!("({name})({})", entry.parameters.join(", "));
    let call = if prototype.result.text == "void" { format!("({call}, 0)") } else { call };
    match monitor {
        Monitor::Pages => {
            lines.push("unsigned descriptors_before = open_descriptors();".to_owned());
            lines.push("long zone_before = time_zone();".to_owned());
            lines.push(format!("errno = 0; __auto_type result = {call}; int errno_after = errno;"));
            lines.extend(places.iter().map(|(number, _)| format!("check_guard(&place_{number});")));
            lines.extend(generator.after);
        }
        Monitor::Memcheck => {
            lines.extend(places.iter().map(|(number, _)| format!("undefine(&place_{number});")));
            lines.extend(definitions);
            lines.push(format!("OBSERVE({call});"));
        }
    }
    lines.iter().map(|line| format!("  {line}\n")).collect()
}

pub(crate) struct Generator<'a> {
    pub(crate) entry: &'a Entry,
    pub(crate) prototype: &'a Prototype,
    /// The pointer operands whose memory the generated code monitors; element `n` has the C
    /// variable `place_n`.
    places: Vec<Operand>,
    /// Statements that evaluate operands and the sizes of places.
    before: Vec<String>,
    /// Statements that confine the buffers of vectors.
    buffers: Vec<String>,
    /// The checks after the call.
    after: Vec<String>,
}

impl Generator<'_> {
    fn declare(&self, parameter: Parameter, defaults: &Defaults) -> String {
        let name = self.entry.name_of(parameter);
        let variable_argument = Type { text: "void *".to_owned(), kind: Kind::Pointer };
        let ty = self.prototype.parameters.get(parameter.0).unwrap_or(&variable_argument);
        let text = ty.text.replace("const ", "");
        let (kind, initial) = match ty.kind {
            Kind::VaList => return format!("va_list {name}; va_start({name}, unused);"),
            Kind::Value => ("number", "{0}"),
            Kind::Function => ("pointer", "NULL"),
            _ if ["char *", "wchar_t *", "void *"].contains(&text.as_str()) => ("text", "blank()"),
            Kind::Pointer | Kind::PointerToConst => ("pointer", "blank()"),
        };
        let default = defaults.get(&format!("{kind} {name}")).unwrap_or(&"").replace('$', name);
        format!("{text} {name} = {initial};{default};")
    }

    pub(crate) fn lvalue(&self, operand: &Operand) -> String {
        let name = self.entry.name_of(operand.parameter());
        match operand {
            Operand::Argument(_) => name.to_owned(),
            Operand::Pointee(_) => format!("(*{name})"),
            Operand::Member(_, member) => format!("{name}->{member}"),
        }
    }

    /// The value of an operand, which is 0 if it lies behind a null pointer.
    fn rvalue(&mut self, operand: &Operand) -> String {
        let holder = Operand::Argument(operand.parameter());
        if *operand == holder {
            return self.lvalue(operand);
        }
        let place = self.place(&holder);
        self.before.push(format!("{place}.is_read = true;"));
        format!("({} ? {} : 0)", self.lvalue(&holder), self.lvalue(operand))
    }

    pub(crate) fn place(&mut self, operand: &Operand) -> String {
        let number = self.places.iter().position(|known| known == operand).unwrap_or_else(|| {
            self.places.push(operand.clone());
            self.places.len() - 1
        });
        format!("place_{number}")
    }

    /// Generates a C variable that saves the C expression `value` before the call, and returns the
    /// variable's name.
    fn remember(&mut self, value: &str) -> String {
        let variable = format!("value_{}", self.before.len());
        self.before.push(format!("integer {variable} = (integer){value};"));
        variable
    }

    pub(crate) fn expression(&mut self, expression: &Expr) -> String {
        match expression {
            Expr::Integer(number) => format!("(integer){number}"),
            Expr::Result => "(integer)result".to_owned(),
            Expr::Operand(operand) => {
                let value = self.rvalue(operand);
                self.remember(&value)
            }
            Expr::SizeOfPointee(operand) => format!("(integer)sizeof *{}", self.lvalue(operand)),
            Expr::SizeOfBlock(operand) => {
                self.remember(&format!("malloc_usable_size({})", self.lvalue(operand)))
            }
            Expr::Length(operand, limit) => {
                let (text, limit) = (self.rvalue(operand), self.limit(limit.as_deref()));
                self.remember(&format!("LENGTH({text}, {limit})"))
            }
            Expr::Binary(operator, left, right) => {
                format!(
                    "({} {} {})",
                    self.expression(left),
                    symbol(*operator),
                    self.expression(right)
                )
            }
        }
    }

    fn limit(&mut self, limit: Option<&Expr>) -> String {
        limit.map_or("ROOM".to_owned(), |limit| self.expression(limit))
    }

    fn expect(&mut self, condition: &str, claim: &str, complaint: &str) {
        self.after.push(format!("if ({condition}) expect({claim}, \"{complaint}\");"));
    }

    /// Generates the run-time checks for `clauses`, guarded by the C condition `applies`.
    fn clauses(&mut self, clauses: &[Clause], applies: &str) {
        for clause in clauses {
            if let Some(access) = access_of(clause) {
                self.access(&access, applies);
            }
            self.promise(clause, applies);
        }
    }

    fn access(&mut self, access: &Access, applies: &str) {
        let operand = &access.place.pointer.operand;
        let (pointer, value) = (self.lvalue(operand), self.rvalue(operand));
        let count = match &access.place.extent {
            Extent::Object => "1".to_owned(),
            Extent::String(Some(room)) if access.writes => self.expression(room),
            Extent::String(limit) => {
                let limit = self.limit(limit.as_ref());
                format!("least(LENGTH({value}, {limit}) + 1, {limit})")
            }
            Extent::Strings => format!("(LENGTH({value}, ROOM) + 1)"),
            Extent::Elements(count) | Extent::Bytes(count) => self.expression(count),
            Extent::Each { count, base, length } => {
                let count = self.expression(count);
                let buffer = format!("{pointer}[i].{base}");
                let size = match length {
                    Some(length) => format!("{pointer}[i].{length}"),
                    None => format!("sizeof *{buffer}"),
                };
                let place = format!("{{{size}, {}, {}, true}}", access.reads, access.writes);
                let statement = format!("{buffer} = confine(&(struct place){place}, {buffer});");
                self.buffers
                    .push(format!("for (int i = 0; {applies} && i < {count}; i++) {statement}"));
                return;
            }
        };
        let size = if matches!(access.place.extent, Extent::Bytes(_)) {
            count
        } else {
            format!("{count} * sizeof *{pointer}")
        };
        let place = self.place(operand);
        let (reads, writes) = (access.reads, access.writes);
        let is_required = !access.place.pointer.may_be_null;
        self.before.push(format!(
            "if ({applies}) extend(&{place}, {size}, {reads}, {writes}, {is_required});"
        ));
    }

    fn promise(&mut self, clause: &Clause, applies: &str) {
        match clause {
            Clause::When { cases, otherwise } => {
                let mut remains = applies.to_owned();
                for case in cases {
                    let condition = self.expression(&case.condition);
                    let chosen = self.remember(&format!("({remains} && {condition})"));
                    self.clauses(&case.clauses, &chosen);
                    remains = self.remember(&format!("({remains} && !{chosen})"));
                }
                self.clauses(otherwise, &remains);
            }
            Clause::Returns(values) => {
                let claim = self.is_one_of("result", values);
                self.expect(applies, &claim, "has another result");
                if values.iter().any(|value| matches!(value, Value::Static(Storage::Object))) {
                    self.members("result", &self.prototype.result, &format!("{applies} && result"));
                }
            }
            Clause::Writes(place, condition) | Clause::Updates(place, condition) => {
                let operand = &place.pointer.operand;
                let (pointer, known) = (self.lvalue(operand), self.place(operand));
                let holds = match condition {
                    Some(condition) => self.expression(condition),
                    None => self.succeeds(),
                };
                let holds = format!("{applies} && {known}.start && {holds}");
                match (&place.extent, self.prototype.parameters.get(operand.parameter().0)) {
                    (Extent::String(_), _) => {
                        let room = format!("(integer)({known}.size / sizeof *{pointer})");
                        let claim = format!("LENGTH({pointer}, {room}) < {room}");
                        self.expect(&holds, &claim, "leaves no terminator");
                    }
                    (Extent::Object, Some(ty)) => self.members(&pointer, ty, &holds),
                    _ => {}
                }
            }
            Clause::Stores { values, target, member, condition } => {
                let pointer = self.lvalue(&target.operand);
                let stored = match member {
                    Some(member) => format!("{pointer}->{member}"),
                    None => format!("(*{pointer})"),
                };
                let holds = condition.as_ref().map_or("1".to_owned(), |one| self.expression(one));
                let claim = self.is_one_of(&stored, values);
                self.expect(
                    &format!("{applies} && {pointer} && {holds}"),
                    &claim,
                    "stores another value",
                );
            }
            // In glibc, streams and handles are blocks of the heap too.
            Clause::Frees(_, pointer, condition) => {
                let pointer = self.lvalue(&pointer.operand);
                let holds = condition.as_ref().map_or("1".to_owned(), |one| self.expression(one));
                let claim = format!("!is_block({pointer}, 0)");
                self.expect(&format!("{applies} && {holds}"), &claim, "does not free its argument");
            }
            Clause::Uses(Resource::Stream, pointer) => {
                let stream = self.lvalue(&pointer.operand);
                let claim = format!("is_block({stream}, 0)");
                self.expect(applies, &claim, "frees its stream");
            }
            Clause::Sets(variable, values) if !values.is_empty() => {
                let claim = self.is_one_of(variable, values);
                self.expect(applies, &claim, "gives a variable another value");
            }
            Clause::KeepsErrno => self.expect(applies, "errno_after == 0", "changes errno"),
            _ => {}
        }
    }

    /// The condition in C that the result is neither -1 nor null.
    fn succeeds(&self) -> String {
        let failure = if self.prototype.result.is_data_pointer() { "NULL" } else { "-1" };
        format!("result != {failure}")
    }

    /// Generates checks that, if the C condition `holds` is true, the members of `*pointer` satisfy
    /// the entry of their structure, if it has one.
    fn members(&mut self, pointer: &str, ty: &Type, holds: &str) {
        let Some(structure) = ty.tag().and_then(library::structure) else { return };
        for (member, fact) in &structure.members {
            let member = format!("{pointer}->{member}");
            let claim = match fact {
                Member::Terminated => format!("IS_STRING({member}, sizeof {member} - 1)"),
                Member::OneOf(values) => self.is_one_of(&member, values),
            };
            self.expect(
                holds,
                &claim,
                &format!("contradicts the entry of struct {}", structure.name),
            );
        }
    }

    fn is_one_of(&mut self, actual: &str, values: &[Value]) -> String {
        Vec::from_iter(values.iter().map(|value| self.is(actual, value))).join(" || ")
    }

    fn is(&mut self, actual: &str, value: &Value) -> String {
        match value {
            Value::Any => "1".to_owned(),
            Value::Null => format!("!{actual}"),
            // An argument may have moved since it was remembered.
            Value::Exactly(Expr::Operand(argument @ Operand::Argument(_))) => {
                format!("{actual} == {}", self.lvalue(argument))
            }
            Value::Exactly(expected) => {
                format!("(integer){actual} == {}", self.expression(expected))
            }
            Value::Range(low, high) => {
                let mut bound = |symbol: &str, end: &Option<Expr>| match end {
                    Some(end) => format!("(integer){actual} {symbol} {}", self.expression(end)),
                    None => "1".to_owned(),
                };
                format!("({} && {})", bound(">=", low), bound("<=", high))
            }
            Value::Into(operand) => format!("is_into(&{}, {actual})", self.place(operand)),
            Value::Static(storage) => self.holds(actual, storage),
            Value::New(storage) => {
                let count = match storage {
                    Storage::Elements(count) => self.expression(count),
                    Storage::String(_) | Storage::Strings | Storage::Object => "1".to_owned(),
                };
                let contents = self.holds(actual, storage);
                format!("(is_block({actual}, {count} * sizeof *{actual}) && {contents})")
            }
            Value::NewStream => format!("is_block({actual}, sizeof(FILE))"),
            Value::NewHandle(_) => format!("({actual} && (long){actual} != -1)"),
        }
    }

    fn holds(&mut self, pointer: &str, storage: &Storage) -> String {
        match storage {
            Storage::String(most) => format!("IS_STRING({pointer}, {})", self.limit(most.as_ref())),
            Storage::Strings => format!("is_vector({pointer})"),
            Storage::Object | Storage::Elements(_) => format!("{pointer} != NULL"),
        }
    }

    /// Generates checks that the call has no effect that the entry omits (`EFAULT`, changed
    /// descriptors, a changed time zone), and that the sample call does not fail unexpectedly.
    fn check_process(&mut self) {
        self.expect("1", "errno_after != EFAULT", "accesses memory outside its places");
        let clauses = self.entry.all_clauses();
        if !clauses.contains(&&Clause::Changes(State::Descriptors)) {
            self.expect("1", "open_descriptors() == descriptors_before", "changes the descriptors");
        }
        if !clauses.contains(&&Clause::Sets("tzname".to_owned(), Vec::new())) {
            self.expect("1", "time_zone() == zone_before", "sets the time zone");
        }
        let is_failure = |value: &&Value| {
            matches!(value, Value::Null | Value::Range(Some(Expr::Integer(-1)), _))
        };
        if results(self.entry).iter().any(is_failure) {
            let claim = format!("{} || errno_after == 0", self.succeeds());
            self.expect("!may_fail && !passes_null", &claim, "fails; choose other arguments");
        }
    }
}

fn symbol(operator: Operator) -> &'static str {
    match operator {
        Operator::Add => "+",
        Operator::Subtract => "-",
        Operator::Multiply => "*",
        Operator::Divide => "/",
        Operator::Remainder => "%",
        Operator::BitOr => "|",
        Operator::BitAnd => "&",
        Operator::Equal => "==",
        Operator::NotEqual => "!=",
        Operator::Less => "<",
        Operator::LessOrEqual => "<=",
        Operator::Greater => ">",
        Operator::GreaterOrEqual => ">=",
        Operator::And => "&&",
        Operator::Or => "||",
    }
}
