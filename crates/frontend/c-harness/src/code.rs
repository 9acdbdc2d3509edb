// SPDX-License-Identifier: Apache-2.0
//! The C text of a harness while it is written: statements, names and the declarations that it
//! needs.

use std::collections::BTreeSet;

use c_syntax::tokenize;
use cfa::IntTy;

use crate::listing::{Line, LineKind, Listing};
use crate::unit::{Unit, is_member};

/// The names of loop counters, by nesting depth.
const COUNTERS: [&str; 3] = ["i", "j", "k"];

/// The text of a harness function that is being generated, with its current nesting.
#[derive(Default)]
struct Body {
    lines: Vec<Line>,
    depth: usize,
    /// The heads of the enclosing loops over arrays.
    loops: Vec<String>,
    /// The deepest nesting of loops so far.
    counters: usize,
}

pub(crate) struct Code<'u, 'a> {
    unit: &'u Unit<'a>,
    /// The identifiers that the harness has introduced.
    names: BTreeSet<String>,
    /// Those of the `names` that stay reserved when a scope ends.
    global_names: BTreeSet<String>,
    /// The function of a library whose call is being written.
    pub(crate) function: String,
    counters: Vec<String>,
    prototypes: BTreeSet<String>,
    definitions: Vec<Line>,
    /// The functions that are being written, the innermost last.
    bodies: Vec<Body>,
}

impl<'u, 'a> Code<'u, 'a> {
    /// Starts a harness whose variables have these names.
    pub(crate) fn new(unit: &'u Unit<'a>, names: BTreeSet<String>) -> Self {
        let (global_names, function, counters, definitions, bodies) = Default::default();
        Self {
            unit,
            names,
            global_names,
            function,
            counters,
            prototypes: BTreeSet::new(),
            definitions,
            bodies,
        }
    }

    /// The unit to which the code is appended.
    pub(crate) fn unit(&self) -> &'u Unit<'a> {
        self.unit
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

    /// Like [`Code::fresh`], for a name that outlives the current scope.
    pub(crate) fn fresh_global(&mut self, wanted: &str) -> String {
        let name = self.fresh(wanted);
        self.global_names.insert(name.clone());
        name
    }

    /// The names that are reserved now. [`Code::end_scope`] releases the later ones.
    pub(crate) fn scope(&self) -> BTreeSet<String> {
        self.names.clone()
    }

    pub(crate) fn end_scope(&mut self, outer: &BTreeSet<String>) {
        self.names = outer | &self.global_names;
    }

    /// Adds `prototype` to the harness unless the unit already declares `name`.
    pub(crate) fn import(&mut self, name: &str, prototype: &str) {
        if !self.unit.declares(name) {
            self.prototypes.insert(format!("{prototype};"));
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

    pub(crate) fn line(&mut self, text: impl Into<String>) {
        let function = self.function.clone();
        let body = self.body();
        body.lines.push(Line { function, ..Line::plain(body.depth + 1, text) });
    }

    /// Says what the latest line is for.
    pub(crate) fn mark(&mut self, kind: LineKind) {
        self.body().lines.last_mut().expect("a line has been written").kind = kind;
    }

    /// Adds a blank line to the current function body, unless the body is empty or already ends
    /// with one.
    pub(crate) fn paragraph(&mut self) {
        if self.body().lines.last().is_some_and(|line| !line.text.is_empty()) {
            self.line("");
        }
    }

    pub(crate) fn assume(&mut self, condition: impl AsRef<str>) {
        self.import("__VERIFIER_assume", "void __VERIFIER_assume(int)");
        self.line(format!("__VERIFIER_assume({});", condition.as_ref()));
        self.mark(LineKind::Assumption);
    }

    /// Starts the block of a statement; [`Code::close`] ends it.
    pub(crate) fn open(&mut self, head: &str) {
        self.line(format!("{head} {{"));
        self.body().depth += 1;
    }

    pub(crate) fn close(&mut self) {
        self.close_with("");
    }

    /// Ends a block, and continues its last line with `rest`.
    pub(crate) fn close_with(&mut self, rest: &str) {
        self.body().depth -= 1;
        self.line(format!("}}{rest}"));
    }

    /// Starts a loop with `count` iterations and returns its counter; [`Code::close_loop`] ends it.
    pub(crate) fn open_loop(&mut self, count: &str) -> String {
        let body = self.body();
        let level = body.loops.len();
        body.counters = body.counters.max(level + 1);
        if level == self.counters.len() {
            let counter = self.fresh_global(COUNTERS[level % COUNTERS.len()]);
            self.counters.push(counter);
        }
        let counter = self.counters[level].clone();
        let head = format!("for ({counter} = 0; {counter} < {count}; {counter}++)");
        self.open(&head);
        self.mark(LineKind::Fill { counter: counter.clone() });
        self.body().loops.push(head);
        counter
    }

    /// The heads of the enclosing loops over arrays, the outermost first.
    pub(crate) fn loop_heads(&mut self) -> Vec<String> {
        self.body().loops.clone()
    }

    pub(crate) fn close_loop(&mut self) {
        self.body().loops.pop();
        self.close();
    }

    /// Starts the body of a function, and suspends the current one until [`Code::define`].
    pub(crate) fn begin(&mut self) {
        self.bodies.push(Body::default());
    }

    /// Ends the body of the function `name`.
    pub(crate) fn define(&mut self, name: &str, head: &str) {
        let body = self.bodies.pop().expect("`begin` has started a body");
        self.define_at_file_scope(name, &format!("{head} {{"));
        // C90 has no declarations in `for`.
        if let used @ [_, ..] = &self.counters[..body.counters] {
            let declaration = Line::plain(1, format!("size_t {};", used.join(", ")));
            self.definitions.push(Line { kind: LineKind::Counters(used.to_vec()), ..declaration });
            self.definitions.push(Line::plain(1, ""));
        }
        self.definitions.extend(body.lines);
        self.definitions.push(Line::plain(0, "}"));
    }

    /// Adds the line with which the definition of `name` starts.
    pub(crate) fn define_at_file_scope(&mut self, name: &str, text: &str) {
        let kind = LineKind::Definition(name.into());
        self.definitions.extend([Line::plain(0, ""), Line { kind, ..Line::plain(0, text) }]);
    }

    /// The complete harness: a typedef of `size_t` if the unit has none, the prototypes and the
    /// definitions.
    pub(crate) fn finish(self) -> Listing {
        let mut lines = Vec::new();
        if !self.unit.declares("size_t") {
            let width = if self.unit.size_type().bits <= 32 { "int" } else { "long" };
            lines.push(Line::plain(0, format!("typedef unsigned {width} size_t;")));
        }
        lines.extend(self.prototypes.into_iter().map(|prototype| Line::plain(0, prototype)));
        lines.extend(self.definitions);
        Listing(lines)
    }
}

/// Replaces the variables in C code for which `value` has a text.
pub(crate) fn substitute(code: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let (tokens, mut result) = (tokenize(code), code.to_owned());
    for (at, token) in tokens.iter().enumerate().rev() {
        if let Some(text) = value(token.text).filter(|_| !is_member(&tokens, at)) {
            result.replace_range(token.start..token.start + token.text.len(), &text);
        }
    }
    result
}

/// Whether C code uses the variable or function `name`.
pub(crate) fn mentions(code: &str, name: &str) -> bool {
    let tokens = tokenize(code);
    (0..tokens.len()).any(|at| tokens[at].text == name && !is_member(&tokens, at))
}
