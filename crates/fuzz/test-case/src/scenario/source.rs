// SPDX-License-Identifier: Apache-2.0
//! Writes a scenario in C: as a program with the values of a test case, or as a target for libFuzzer.

use std::fmt::Write;

use super::{Action, Base, Class, Guard, Scenario, Step, Value};
use crate::{Bound, Bytes, Form, TestCase, number};

/// The most characters of a string literal in one line.
const LINE_WIDTH: usize = 80;
/// The bytes with which a fuzz target's data gives the length of an input that others follow.
const LENGTH_BYTES: usize = 4;

const TAKE: &str = "
/* Removes up to `count` bytes from the data, and returns them as a number. */
static unsigned long long take(const uint8_t **data, size_t *size, size_t count) {
  unsigned long long number = 0;
  for (size_t i = 0; i < count && *size > 0; i++, --*size) number |= (unsigned long long)*(*data)++ << 8 * i;
  return number;
}
";
/// What stands for the standard headers.
const BUILT_IN: &str = "#define NULL ((void *)0)
#define size_t __SIZE_TYPE__
#define calloc __builtin_calloc
#define malloc __builtin_malloc
#define free __builtin_free
#define memcpy __builtin_memcpy
#define memset __builtin_memset
# 1 \"reproducer.c\"
";
const NO_LEAKS: &str = "
/* A call that fails may keep the clean-up from running. */
const char *__asan_default_options(void) { return \"detect_leaks=0\"; }
";

/// The text of the steps of a scenario.
struct Printer<'a> {
    scenario: &'a Scenario,
    passed: &'a [Bytes],
    /// The inputs that come from the data of a fuzz target.
    fuzzed: &'a [usize],
    /// The steps that are printed, with their positions.
    steps: Vec<(usize, &'a Step)>,
    /// The variable of each input, object and result that these use.
    names: Vec<(Base, String)>,
}

impl TestCase {
    /// A program that makes the calls of the scenario, if there is one.
    pub fn program(&self) -> Option<String> {
        Some(self.scenario.as_ref()?.preamble.clone() + &self.definitions()?)
    }

    /// The same [program](Self::program), for which the preprocessed `unit` of the test declares all.
    pub fn program_after(&self, unit: &str) -> Option<String> {
        Some(format!(
            "#define main main_of_test\n{unit}\n#undef main\n{BUILT_IN}{}",
            self.definitions()?
        ))
    }

    fn definitions(&self) -> Option<String> {
        let printer = Printer::new(self.scenario.as_ref()?, &self.passed, &[]);
        // The calls of the function that is made to fail are counted.
        let avoids_calloc = self.failure.as_ref().is_some_and(|it| &*it.function == "calloc");
        let (helper, body) = (printer.helper(avoids_calloc), printer.body());
        Some(format!("{helper}\nint main(void) {{\n{body}  return 0;\n}}\n"))
    }

    /// A fuzz target that makes the calls of the scenario, with its data in place of some `inputs`.
    pub fn fuzz_target(&self, inputs: &[usize]) -> Option<String> {
        let printer = Printer::new(self.scenario.as_ref()?, &self.passed, inputs);
        let (helper, body) = (printer.helper(false), printer.body());
        let take = if body.contains("take(&data") { TAKE } else { "" };
        let owned = printer.names.iter().filter(|(base, _)| printer.is_owned(base));
        let frees = String::from_iter(owned.map(|(_, name)| format!("  free({name});\n")));
        Some(format!(
            "{}{NO_LEAKS}{helper}{take}\nint LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {{\n\
             {body}{frees}  return 0;\n}}\n",
            printer.scenario.preamble
        ))
    }

    /// The data for which such a [target](Self::fuzz_target) has the values of these `inputs`.
    pub fn fuzzer_data(&self, inputs: &[usize]) -> Vec<u8> {
        let (forms, mut data) = (Vec::from_iter(self.inputs().map(|it| &it.form)), Vec::new());
        for input in inputs {
            let bytes = &self.passed[*input];
            if matches!(forms[*input], Form::Bytes { .. }) && Some(input) != inputs.last() {
                data.extend_from_slice(&bytes.len().to_le_bytes()[..LENGTH_BYTES]);
            }
            data.extend_from_slice(bytes);
        }
        data
    }
}

impl<'a> Printer<'a> {
    fn new(scenario: &'a Scenario, passed: &'a [Bytes], fuzzed: &'a [usize]) -> Self {
        let mut steps = Vec::from_iter(scenario.steps.iter().enumerate());
        steps.retain(|(_, step)| step.action != Action::Nothing);
        // Only the simulated process can test whether the library's memory may be read.
        let is_unsafe = |&(position, step): &(usize, &Step)| {
            let is_inner = matches!(&step.action, Action::Load { from, .. } if !matches!(from.base, Base::Object(_)));
            is_inner && position >= scenario.set_up && !fuzzed.is_empty()
        };
        let mut dropped = Vec::new();
        steps.retain(|step| {
            let is_dropped = is_unsafe(step) || dropped.iter().any(|&it| step.1.needs(it));
            dropped.extend(is_dropped.then_some(step.0));
            !is_dropped
        });
        let mut this = Self { scenario, passed, fuzzed, steps, names: Vec::new() };
        let guards = this.steps.iter().flat_map(|(_, step)| &step.guards);
        let values = this.steps.iter().flat_map(|(_, step)| step.values());
        let bases = (fuzzed.iter().map(|&input| Base::Input(input)))
            .chain(values.map(|value| value.base.clone()))
            .chain(guards.map(|guard| Base::Result(guard.step)));
        Vec::from_iter(bases).into_iter().for_each(|base| this.add_name(base));
        this
    }

    fn add_name(&mut self, base: Base) {
        let Scenario { inputs, objects, .. } = self.scenario;
        let (base, stem) = match base {
            Base::Input(at) | Base::End(at) | Base::Length(at) => {
                if !self.fuzzed.contains(&at) && inputs[at].form.size_for(0).is_none() {
                    return;
                }
                (Base::Input(at), &*inputs[at].name)
            }
            Base::Object(at) => (base, &*objects[at].name),
            Base::Result(_) => (base, "result"),
            Base::Zero | Base::Function(_) | Base::Variable(_) | Base::Output => return,
        };
        if !self.names.iter().any(|(known, _)| *known == base) {
            // The number keeps the name apart from those of the library.
            let stem = if stem.is_empty() { "argument" } else { stem };
            self.names.push((base, format!("{stem}_{}", self.names.len() + 1)));
        }
    }

    fn name(&self, base: &Base) -> Option<&str> {
        self.names.iter().find(|(known, _)| known == base).map(|(_, name)| &**name)
    }

    fn is_memory(&self, base: &Base) -> bool {
        match *base {
            Base::Input(at) => self.scenario.inputs[at].form.size_for(0).is_some(),
            _ => matches!(base, Base::Object(_)),
        }
    }

    fn is_owned(&self, base: &Base) -> bool {
        self.is_memory(base) && !self.scenario.given_away.contains(base)
    }

    fn helper(&self, avoids_calloc: bool) -> String {
        if !self.names.iter().any(|(base, _)| self.is_memory(base)) {
            return String::new();
        }
        let zeros = if avoids_calloc { "memset(malloc(size), 0, size)" } else { "calloc(size, 1)" };
        format!(
            "\n/* A block of exactly `size` bytes, so that a sanitizer sees each access beyond it. */\n\
             static void *new_block(size_t size, const void *start, size_t length) {{\n  \
             return memcpy({zeros}, start, length);\n}}\n"
        )
    }

    fn body(&self) -> String {
        let mut text = String::from_iter(self.names.iter().map(|it| self.definition(&it.0, &it.1)));
        let mut open = Vec::<Guard>::new();
        for &(position, step) in &self.steps {
            let kept = open.iter().take_while(|guard| step.guards.contains(guard)).count();
            close(&mut text, &mut open, kept);
            for guard in &step.guards {
                if !open.contains(guard) {
                    let (indent, condition) = ("  ".repeat(open.len() + 1), self.condition(*guard));
                    _ = writeln!(text, "{indent}if ({condition}) {{");
                    open.push(*guard);
                }
            }
            let variable = self.name(&Base::Result(position)).map(|name| format!("{name} = "));
            let is_load = matches!(step.action, Action::Load { .. });
            let variable = variable.or_else(|| is_load.then(|| "(void)".into()));
            let (indent, action) = ("  ".repeat(open.len() + 1), self.action(step));
            _ = writeln!(text, "{indent}{}{action};", variable.unwrap_or_default());
        }
        close(&mut text, &mut open, 0);
        text
    }

    /// The lines that define the variable with this `name`.
    fn definition(&self, base: &Base, name: &str) -> String {
        let Scenario { inputs, objects, steps, .. } = self.scenario;
        match *base {
            Base::Input(at) if self.fuzzed.contains(&at) => {
                from_data(&inputs[at].form, name, self.fuzzed.last() == Some(&at))
            }
            Base::Input(at) => {
                let (length, literal) = (self.passed[at].len(), string_literal(&self.passed[at]));
                let size = inputs[at].form.size_for(length).unwrap_or_default();
                format!("  void *{name} = new_block({size}, {literal}, {length});\n")
            }
            Base::Object(at) => {
                format!("  void *{name} = new_block({}, \"\", 0);\n", objects[at].size)
            }
            Base::Result(at) if let Some(result) = &steps[at].result => {
                format!("  {} = 0;\n", result.declaration.replace('@', name))
            }
            _ => String::new(),
        }
    }

    fn condition(&self, Guard { step, is_exact }: Guard) -> String {
        let name = self.name(&Base::Result(step)).unwrap_or_default();
        let Some(result) = &self.scenario.steps[step].result else { return "1".into() };
        let name = if result.class == Class::Unsigned && result.original != 0 {
            format!("(long long){name}")
        } else {
            name.into()
        };
        match (result.class, result.original) {
            (Class::Pointer, 0) => format!("!{name}"),
            (Class::Pointer, _) => name,
            (_, original) if is_exact || original == 0 => format!("{name} == {original}"),
            (_, ..0) => format!("{name} < 0"),
            _ => format!("{name} > 0"),
        }
    }

    fn action(&self, step: &Step) -> String {
        match &step.action {
            Action::Call { function, arguments, further, .. } => {
                let further = further.iter().flatten().map(|value| match value.class {
                    Class::Long => format!("(long){}", self.value(value)),
                    Class::Pointer if value.base == Base::Zero => {
                        format!("(void *){}", value.offset)
                    }
                    _ => self.value(value),
                });
                let all = Vec::from_iter(arguments.iter().map(|it| self.value(it)).chain(further));
                format!("{}({})", function.name, all.join(", "))
            }
            Action::Load { from, size } => {
                self.place(from, *size, step.result.as_ref().map_or(Class::Int, |it| it.class))
            }
            Action::Store { to, size, value } => {
                let value = Value { is_cast: true, ..value.clone() };
                format!("{} = {}", self.place(to, *size, value.class), self.value(&value))
            }
            Action::Write { to, bytes } if bytes.iter().all(|&byte| byte == 0) => {
                format!("memset({}, 0, {})", self.value(to), bytes.len())
            }
            Action::Write { to, bytes } => {
                format!("memcpy({}, {}, {})", self.value(to), string_literal(bytes), bytes.len())
            }
            Action::Nothing => String::new(),
        }
    }

    /// The lvalue of `size` bytes at an `address`.
    fn place(&self, address: &Value, size: usize, class: Class) -> String {
        let sign = if class == Class::Unsigned { "unsigned " } else { "" };
        let ty = match (class, size) {
            (Class::Pointer, _) => "void *",
            (_, 1) if sign.is_empty() => "signed char ",
            (_, 1) => "char ",
            (_, 2) => "short ",
            (_, 4) => "int ",
            _ => "long long ",
        };
        let address = self.value(&Value { is_cast: false, ..address.clone() });
        format!("*({sign}{ty}*){address}")
    }

    fn value(&self, Value { base, offset, class, is_cast }: &Value) -> String {
        let input = |at: usize| self.name(&Base::Input(at)).unwrap_or_default();
        let length = |at: usize| match self.fuzzed.contains(&at) {
            true => format!("{}_length", input(at)),
            false => self.passed[at].len().to_string(),
        };
        let text = match base {
            Base::Zero => return constant(*offset, *class),
            Base::Length(at) if !self.fuzzed.contains(at) => {
                return constant(self.passed[*at].len() as i64 + offset, *class);
            }
            Base::Length(at) => length(*at),
            Base::End(at) => format!("(void *)((char *){} + {})", input(*at), length(*at)),
            Base::Input(at) if self.name(base).is_none() => {
                return constant(number(&self.passed[*at]), *class);
            }
            Base::Input(_) | Base::Object(_) | Base::Result(_) => {
                self.name(base).unwrap_or_default().into()
            }
            Base::Function(function) => function.name.to_string(),
            Base::Variable(name) => format!("(void *)&{name}"),
            Base::Output => "stdout".into(),
        };
        match (class, offset) {
            (Class::Pointer, 0)
                if *is_cast && matches!(base, Base::Result(_) | Base::Function(_)) =>
            {
                format!("(void *){text}")
            }
            (_, 0) => text,
            (Class::Pointer, _) => format!("(void *)((char *){text} + {offset})"),
            _ => format!("({text} + {offset})"),
        }
    }
}

/// Closes the blocks of all but the first `kept` guards.
fn close(text: &mut String, open: &mut Vec<Guard>, kept: usize) {
    for depth in (kept..open.len()).rev() {
        _ = writeln!(text, "{}}}", "  ".repeat(depth + 1));
    }
    open.truncate(kept);
}

/// The lines with which a fuzz target takes an input from its data.
fn from_data(form: &Form, name: &str, is_last: bool) -> String {
    let number = format!("  long long {name} = take(&data, &size, 8);\n");
    match *form {
        Form::Range(low, high) => {
            let [low, high] = [low, high].map(|it| constant(it, Class::Long));
            format!("{number}  if ({name} < {low} || {name} > {high}) {name} = {low};\n")
        }
        Form::OneOf(ref all) => {
            let tests = Vec::from_iter(all.iter().map(|it| format!("{name} != {it}")));
            format!("{number}  if ({}) {name} = {};\n", tests.join(" && "), all[0])
        }
        Form::Bytes { least, most, surplus, bound } => {
            let length = format!("{name}_length");
            let mut lines = vec![match is_last {
                true => format!("size_t {length} = size;"),
                false => format!("size_t {length} = take(&data, &size, {LENGTH_BYTES});"),
            }];
            lines.extend((!is_last).then(|| format!("if ({length} > size) {length} = size;")));
            lines.push(format!("if ({length} > {most}) {length} = {most};"));
            let is_string = bound == Bound::Terminator;
            lines.extend(
                is_string.then(|| format!("{length} = strnlen((const char *)data, {length});")),
            );
            lines.extend((least > 0).then(|| format!("if ({length} < {least}) return -1;")));
            let size = match surplus {
                0 => format!("{length} + !{length}"),
                _ => format!("{length} + {surplus}"),
            };
            lines.push(format!("void *{name} = new_block({size}, data, {length});"));
            lines.extend((!is_last).then(|| format!("data += {length}, size -= {length};")));
            lines.iter().map(|line| format!("  {line}\n")).collect()
        }
    }
}

fn constant(bits: i64, class: Class) -> String {
    let real = match class {
        Class::Float => f32::from_bits(bits as u32).into(),
        Class::Double => f64::from_bits(bits as u64),
        Class::Pointer if bits == 0 => return "NULL".into(),
        Class::Pointer => return format!("(void *){bits}"),
        Class::Unsigned if bits < 0 => return format!("{}u", bits as u64),
        _ if bits == i64::MIN => return format!("({} - 1)", bits + 1),
        _ => return bits.to_string(),
    };
    match real {
        _ if real.is_nan() => "(0.0 / 0.0)".into(),
        _ if real.is_infinite() => format!("({:?} / 0.0)", real.signum()),
        _ => format!("{real:?}"),
    }
}

/// A string literal of C with these `bytes`. A long one has several lines.
pub fn string_literal(bytes: &[u8]) -> String {
    let (mut text, mut start_of_line) = (String::from('"'), 0);
    for (position, &byte) in bytes.iter().enumerate() {
        if text.len() - start_of_line > LINE_WIDTH {
            text.push_str("\"\n    \"");
            start_of_line = text.len();
        }
        match byte {
            b'\n' => text.push_str("\\n"),
            b'\t' => text.push_str("\\t"),
            b'"' | b'\\' => text.extend(['\\', byte.into()]),
            // Two question marks may start a trigraph.
            b'?' if bytes[..position].ends_with(b"?") => text.push_str("\\?"),
            b' '..=b'~' => text.push(byte.into()),
            _ => _ = write!(text, "\\{byte:03o}"),
        }
    }
    text + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text_in_a_literal() {
        assert_eq!(string_literal(b"a\"\\??/\x001\xff\n"), r#""a\"\\?\?/\0001\377\n""#);
    }
}
