// SPDX-License-Identifier: Apache-2.0
//! The C text of a harness while it is written: statements, names and the declarations that it
//! needs.

use std::collections::BTreeSet;

use cfa::IntTy;

use crate::unit::Unit;

/// The names of loop counters, by nesting depth.
const COUNTERS: [&str; 3] = ["i", "j", "k"];

/// The text of a harness function that is being generated, with its current nesting.
#[derive(Default)]
struct Body {
    text: String,
    depth: usize,
    /// The number of enclosing loops.
    loops: usize,
    /// The deepest nesting of loops so far.
    counters: usize,
}

pub(crate) struct Code<'u, 'a> {
    unit: &'u Unit<'a>,
    /// The identifiers that the harness has introduced.
    names: BTreeSet<String>,
    counters: Vec<String>,
    prototypes: BTreeSet<String>,
    definitions: Vec<String>,
    /// The functions that are being written, the innermost last.
    bodies: Vec<Body>,
}

impl<'u, 'a> Code<'u, 'a> {
    /// Starts a harness whose variables have these names.
    pub(crate) fn new(unit: &'u Unit<'a>, names: BTreeSet<String>) -> Self {
        let (counters, definitions, bodies) = Default::default();
        Self { unit, names, counters, prototypes: BTreeSet::new(), definitions, bodies }
    }

    /// Reserves and returns an identifier that neither the unit's file scope nor the harness uses
    /// yet: `wanted`, or else `wanted_2`, `wanted_3` and so on.
    pub(crate) fn fresh(&mut self, wanted: &str) -> String {
        let numbered = (2..).map(|number| format!("{wanted}_{number}"));
        let name = std::iter::once(wanted.to_owned())
            .chain(numbered)
            .find(|name| !self.unit.declares(name) && !self.names.contains(name))
            .expect("finitely many names are taken");
        self.names.insert(name.clone());
        name
    }

    /// Adds `prototype` to the harness unless the unit already declares `name`.
    pub(crate) fn import(&mut self, name: &str, prototype: &str) {
        if !self.unit.declares(name) {
            self.prototypes.insert(format!("{prototype};\n"));
        }
    }

    /// Returns the text of a call of `__VERIFIER_nondet_<suffix>`, and declares that function with
    /// the result type `ty` if necessary.
    pub(crate) fn nondet(&mut self, suffix: &str, ty: &str) -> String {
        let name = format!("__VERIFIER_nondet_{suffix}");
        let space = if ty.ends_with('*') { "" } else { " " };
        self.import(&name, &format!("{ty}{space}{name}(void)"));
        name + "()"
    }

    /// A call that returns any value of an integer type of this width and signedness.
    pub(crate) fn nondet_integer(&mut self, ty: IntTy) -> String {
        let (suffix, name) = match (ty.bits, ty.signed) {
            (8, true) => return format!("(signed char){}", self.nondet("char", "char")),
            (8, false) => ("uchar", "unsigned char"),
            (16, true) => ("short", "short"),
            (16, false) => ("ushort", "unsigned short"),
            (32, true) if self.unit.size_type().bits < 32 => ("long", "long"),
            (32, false) if self.unit.size_type().bits < 32 => ("ulong", "unsigned long"),
            (32, true) => ("int", "int"),
            (32, false) => ("uint", "unsigned int"),
            (_, true) => ("longlong", "long long"),
            (_, false) => ("ulonglong", "unsigned long long"),
        };
        self.nondet(suffix, name)
    }

    fn body(&mut self) -> &mut Body {
        self.bodies.last_mut().expect("statements are written between `begin` and `define`")
    }

    pub(crate) fn line(&mut self, text: impl AsRef<str>) {
        let body = self.body();
        body.text += &format!("{}{}\n", "  ".repeat(body.depth + 1), text.as_ref());
    }

    /// Adds a blank line to the current function body, unless the body is empty or already ends
    /// with one.
    pub(crate) fn paragraph(&mut self) {
        let text = &mut self.body().text;
        if !text.is_empty() && !text.ends_with("\n\n") {
            text.push('\n');
        }
    }

    pub(crate) fn assume(&mut self, condition: impl AsRef<str>) {
        self.import("__VERIFIER_assume", "void __VERIFIER_assume(int)");
        self.line(format!("__VERIFIER_assume({});", condition.as_ref()));
    }

    /// Starts the block of a statement; [`Code::close`] ends it.
    pub(crate) fn open(&mut self, head: &str) {
        self.line(format!("{head} {{"));
        self.body().depth += 1;
    }

    pub(crate) fn close(&mut self) {
        self.body().depth -= 1;
        self.line("}");
    }

    /// Starts a loop with `count` iterations and returns its counter; [`Code::close_loop`] ends it.
    pub(crate) fn open_loop(&mut self, count: &str) -> String {
        let body = self.body();
        let level = body.loops;
        body.loops += 1;
        body.counters = body.counters.max(body.loops);
        if level == self.counters.len() {
            let counter = self.fresh(COUNTERS[level % COUNTERS.len()]);
            self.counters.push(counter);
        }
        let counter = self.counters[level].clone();
        self.open(&format!("for ({counter} = 0; {counter} < {count}; {counter}++)"));
        counter
    }

    pub(crate) fn close_loop(&mut self) {
        self.body().loops -= 1;
        self.close();
    }

    /// Starts the body of a function, and suspends the current one until [`Code::define`].
    pub(crate) fn begin(&mut self) {
        self.bodies.push(Body::default());
    }

    pub(crate) fn define(&mut self, head: &str) {
        let body = self.bodies.pop().expect("`begin` has started a body");
        // C90 has no declarations in `for`.
        let counters = match &self.counters[..body.counters] {
            [] => String::new(),
            used => format!("  size_t {};\n\n", used.join(", ")),
        };
        self.definitions.push(format!("\n{head} {{\n{counters}{}}}\n", body.text));
    }

    /// The complete C text of the harness: a typedef of `size_t` if the unit has none, the
    /// prototypes and the function definitions.
    pub(crate) fn finish(self) -> String {
        let mut text = String::new();
        if !self.unit.declares("size_t") {
            let width = if self.unit.size_type().bits <= 32 { "int" } else { "long" };
            text += &format!("typedef unsigned {width} size_t;\n");
        }
        text.extend(self.prototypes);
        text.extend(self.definitions);
        text
    }
}
