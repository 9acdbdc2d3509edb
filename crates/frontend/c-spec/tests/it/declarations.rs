// SPDX-License-Identifier: Apache-2.0
//! Each entry agrees with the prototype and the attributes in glibc's headers.

use c_spec::{Clause, Entry, Expr, Extent, Keeping, Operand, Parameter, Resource, Value, library};

use crate::headers::{Attribute, Kind, PROTOTYPES, Prototype};
use crate::table::{Access, access_of, entry_of, is_exception, pointer_of, results};
use crate::{assert_none, entry_in};

/// A way in which an entry departs from a declaration.
struct Difference {
    /// The function, the topic and the parameter, as `exceptions.txt` has them.
    key: String,
    explanation: &'static str,
}

struct Comparison<'a> {
    name: &'a str,
    entry: &'a Entry,
    prototype: &'a Prototype,
    clauses: Vec<&'a Clause>,
    differences: Vec<Difference>,
}

fn compare(name: &str, entry: &Entry, prototype: &Prototype) -> Vec<Difference> {
    let clauses = entry.all_clauses();
    let mut comparison = Comparison { name, entry, prototype, clauses, differences: Vec::new() };
    if entry.required != prototype.parameters.len() || entry.is_variadic != prototype.is_variadic {
        comparison.differ("arity", None, "the number of parameters differs");
    } else if !entry.clauses.iter().any(|clause| matches!(clause, Clause::Unsupported(_))) {
        (0..entry.required).for_each(|position| comparison.parameter(Parameter(position)));
        comparison.result();
        prototype.attributes.iter().for_each(|attribute| comparison.attribute(attribute));
    }
    comparison.differences
}

fn writes(clause: &Clause) -> bool {
    access_of(clause).is_some_and(|access| access.writes)
}

impl Comparison<'_> {
    fn differ(&mut self, topic: &str, parameter: Option<Parameter>, explanation: &'static str) {
        let mut key = format!("{topic}:{}", self.name);
        if let Some(parameter) = parameter {
            key = format!("{key}.{}", self.entry.name_of(parameter));
        }
        self.differences.push(Difference { key, explanation });
    }

    fn has(&self, test: impl Fn(&Clause) -> bool) -> bool {
        self.clauses.iter().any(|clause| test(clause))
    }

    /// The accesses to what a parameter points to directly.
    fn accesses_of(&self, parameter: Parameter) -> Vec<Access> {
        let all = self.clauses.iter().filter_map(|clause| access_of(clause));
        let all = all.filter(|access| !matches!(access.place.extent, Extent::Each { .. }));
        all.filter(|access| access.place.pointer.operand == Operand::Argument(parameter)).collect()
    }

    fn parameter(&mut self, parameter: Parameter) {
        let argument = Operand::Argument(parameter);
        let at = Some(parameter);
        let is_dereferenced = self.has(|clause| {
            pointer_of(clause).is_some_and(|pointer| pointer.operand.parameter() == parameter)
        });
        let is_called = self.has(|clause| match clause {
            Clause::Calls { function, .. } => function.operand == argument,
            _ => false,
        });
        let is_handed_on = self.has(|clause| match clause {
            Clause::Keeps(Keeping::Cookie(cookie)) => *cookie == argument,
            Clause::Calls { arguments, .. } => {
                arguments.concat().contains(&Value::Exactly(Expr::Operand(argument.clone())))
            }
            _ => false,
        });
        let is_resource = self.has(|clause| match clause {
            Clause::Uses(_, pointer) | Clause::Frees(_, pointer, _) => pointer.operand == argument,
            _ => false,
        });
        let is_written = self.accesses_of(parameter).iter().any(|access| access.writes);
        match self.prototype.parameters[parameter.0].kind {
            Kind::Value if is_dereferenced => self.differ("kind", at, "it is not a pointer"),
            Kind::Function if !is_called => self.differ("kind", at, "the function is not called"),
            Kind::Pointer | Kind::PointerToConst if is_called => {
                self.differ("kind", at, "it is not a function")
            }
            Kind::Pointer | Kind::PointerToConst if !is_dereferenced && !is_handed_on => {
                self.differ("unmentioned", at, "the entry says nothing of this pointer")
            }
            Kind::PointerToConst if is_written => {
                self.differ("const", at, "the entry writes through a pointer to const")
            }
            Kind::Pointer if !is_written && !is_resource && !is_handed_on => {
                self.differ("unwritten", at, "the target is not const, but the entry only reads it")
            }
            Kind::VaList if !self.has(|c| matches!(c, Clause::Prints(_) | Clause::Scans(_))) => {
                self.differ("kind", at, "there is no format for the arguments")
            }
            _ => {}
        }
        let is_void = self.prototype.parameters[parameter.0].text.ends_with("void *");
        if is_void && self.accesses_of(parameter).iter().any(|a| a.place.extent == Extent::Object) {
            self.differ("kind", at, "an object of type void has no size");
        }
    }

    fn result(&mut self) {
        let values = results(self.entry);
        let result = &self.prototype.result;
        let is_pointer =
            |value: &&Value| !matches!(value, Value::Exactly(_) | Value::Range(..) | Value::Any);
        let is_range = |value: &&Value| matches!(value, Value::Range(..));
        let is_negative =
            |value: &&Value| matches!(value, Value::Range(Some(Expr::Integer(low)), _) if *low < 0);
        let is_unsigned = result.text.contains("unsigned") || result.text == "size_t";
        if result.text == "void" && !values.is_empty()
            || result.kind == Kind::Value && values.iter().any(is_pointer)
            || result.is_data_pointer() && (values.is_empty() || values.iter().any(is_range))
            || is_unsigned && values.iter().any(is_negative)
        {
            self.differ("result", None, "the result does not fit its type");
        }
        let is_declared = self.prototype.attributes.iter().any(|one| one.name == "noreturn");
        let ends = |clause: &Clause| matches!(clause, Clause::NeverReturns | Clause::Exits);
        if self.entry.clauses.iter().any(ends) != is_declared {
            self.differ("noreturn", None, "only one of the two says that it never returns");
        }
    }

    fn attribute(&mut self, attribute: &Attribute) {
        let numbers = attribute.arguments.iter().filter_map(|word| word.parse::<usize>().ok());
        let positions: Vec<Parameter> =
            numbers.filter(|&n| n > 0).map(|n| Parameter(n - 1)).collect();
        let first = attribute.arguments.first().map(String::as_str);
        match (attribute.name.as_str(), first) {
            ("nonnull", _) => positions.iter().for_each(|&parameter| self.nonnull(parameter)),
            ("access", Some(mode)) => self.access(mode, positions[0], positions.get(1).copied()),
            ("malloc", deallocator) => self.allocator(deallocator),
            ("format", Some(family)) => {
                let format = Operand::Argument(positions[0]);
                let is_described = self.has(|clause| match clause {
                    Clause::Prints(pointer) => family == "printf" && pointer.operand == format,
                    Clause::Scans(pointer) => family == "scanf" && pointer.operand == format,
                    _ => false,
                });
                if !is_described {
                    self.differ("format", Some(positions[0]), "it is a format");
                }
            }
            ("pure" | "const", _) if self.has(writes) => {
                self.differ("pure", None, "the entry writes, but the function is pure");
            }
            _ => {}
        }
    }

    fn nonnull(&mut self, parameter: Parameter) {
        let mentions = self.clauses.iter().filter_map(|clause| pointer_of(clause));
        let mut mentions = mentions.filter(|one| one.operand == Operand::Argument(parameter));
        if mentions.all(|pointer| pointer.may_be_null) {
            self.differ("nonnull", Some(parameter), "the entry allows null");
        }
    }

    fn access(&mut self, mode: &str, parameter: Parameter, size: Option<Parameter>) {
        let all = self.accesses_of(parameter);
        let agrees = match mode {
            "read_only" => all.iter().any(|one| one.reads) && !all.iter().any(|one| one.writes),
            "write_only" | "read_write" => all.iter().any(|one| one.writes),
            _ => all.is_empty(),
        };
        let size = size.map(|size| Expr::Operand(Operand::Argument(size)));
        let has_size = size.is_none() || all.iter().any(|one| one.size() == size.as_ref());
        if !agrees || !has_size {
            self.differ("access", Some(parameter), "the attribute has another mode or size");
        }
    }

    fn allocator(&mut self, deallocator: Option<&str>) {
        let made = results(self.entry).into_iter().find_map(|value| match value {
            Value::New(_) => Some(Resource::Block),
            Value::NewStream => Some(Resource::Stream),
            Value::NewHandle(name) => Some(Resource::Handle(name.clone())),
            _ => None,
        });
        let Some(made) = made else {
            return self.differ("malloc", None, "the result is not new");
        };
        let Some(deallocator) = deallocator else { return };
        let entry = library::entry(deallocator.trim_start_matches("builtin_"));
        let mut clauses = entry.into_iter().flat_map(Entry::all_clauses);
        if !clauses.any(|clause| matches!(clause, Clause::Frees(freed, ..) if *freed == made)) {
            self.differ("malloc", None, "its deallocator does not free what it returns");
        }
    }
}

#[test]
fn entries_agree_with_the_headers() {
    let (mut complaints, mut compared) = (Vec::new(), 0);
    for (name, prototype) in PROTOTYPES.iter() {
        let Some(entry) = entry_of(name) else { continue };
        compared += 1;
        for Difference { key, explanation } in compare(name, entry, prototype) {
            if !is_exception(&key) {
                complaints.push(format!("{key}: {explanation}"));
            }
        }
    }
    assert!(compared > 1400, "only {compared} functions were compared");
    assert_none(&complaints);
}

#[test]
fn aliases_pass_arguments_of_the_right_kinds() {
    let mut complaints = Vec::new();
    for (name, prototype) in PROTOTYPES.iter() {
        let Some(alias) = library::alias(name) else { continue };
        let Some(target) = PROTOTYPES.get(&alias.target) else { continue };
        let mut passed: Vec<Kind> = prototype.parameters.iter().map(|ty| ty.kind).collect();
        if let Some(arguments) = &alias.arguments {
            if arguments.arity != passed.len() || arguments.is_variadic != prototype.is_variadic {
                complaints.push(format!("{name}: the number of parameters differs"));
                continue;
            }
            passed = arguments.passed.iter().map(|parameter| passed[parameter.0]).collect();
        }
        if !target.parameters.iter().map(|ty| ty.kind).eq(passed) {
            complaints.push(format!("{name}: the arguments do not fit {}", alias.target));
        }
    }
    assert_none(&complaints);
}

#[test]
fn wrong_entries_are_noticed() {
    for (text, expected) in [
        ("read(file, buffer): writes buffer[1]", "arity:read"),
        ("read(file, buffer, size): writes buffer[file]", "access:read.buffer"),
        ("fstat(file, status): reads *status", "unwritten:fstat.status"),
        ("link(old, path): reads string old", "unmentioned:link.path"),
        ("chdir(path): writes path[1]", "const:chdir.path"),
        ("chdir(path): reads string path?", "nonnull:chdir.path"),
        ("strdup(text): reads string text; returns static string", "malloc:strdup"),
        ("tmpfile(): returns null or new object", "malloc:tmpfile"),
        ("exit(status):", "noreturn:exit"),
        ("atexit(handler): keeps handler", "kind:atexit.handler"),
        ("dprintf(file, format, ...): reads string format", "format:dprintf.format"),
    ] {
        let entry = entry_in(text);
        let differences = compare(&entry.names[0], &entry, &PROTOTYPES[&entry.names[0]]);
        assert!(differences.iter().any(|difference| difference.key == expected), "{text}");
    }
}
