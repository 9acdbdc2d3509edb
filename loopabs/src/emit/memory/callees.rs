// SPDX-License-Identifier: Apache-2.0
//! Guesses the clause `assigns` of each function that a loop calls, in ACSL.
//!
//! For Frama-C's WP, a function without this clause may write everything, so the frame of the loop
//! would stay unproved. WP proves the clause for all callers. It is therefore read from the syntax of
//! the function, in terms of its parameters, and not from the frame of the loop.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::{Declaration, DeclarationKind, UnitModel};
use c_syntax::ast::{Binary, Expr, ExprRef, Item, Range, Storage, Unary};
use c_syntax::tokenize;
use cfa::types::{Kind, Type};

use super::contract::any_index;
use super::names::operand;
use super::stores::exprs_within;
use crate::context::Site;
use crate::emit::Template;

/// Adds to `template` a contract for each function of the file that `exprs` may call, or else the
/// advice to write one.
pub(super) fn add_contracts(
    site: &Site<'_>,
    unit: UnitModel<'_>,
    exprs: &[ExprRef],
    template: &mut Template,
) {
    let mut callees = Callees { site, unit, frames: BTreeMap::new() };
    for &at in exprs {
        if let Expr::Call(callee, _) = *unit.ast().expr(at)
            && let Some(definition) = callees.definition(callee)
        {
            callees.frame(&definition);
        }
    }
    for (definition, frame) in &callees.frames {
        let (start, end) = definition.prototype;
        let prototype = without_comments(&unit.text()[start as usize..end as usize]);
        // An old-style definition is no prototype, and a type cannot be defined twice.
        let can_be_repeated = !prototype.contains([';', '{']);
        match frame {
            Some(frame) if can_be_repeated => {
                let targets = Vec::from_iter(frame.iter().map(Place::to_string)).join(", ");
                let targets = if targets.is_empty() { "\\nothing" } else { &targets };
                template
                    .callee_contracts
                    .push(format!("/*@ assigns {targets}; */\n{prototype};\n"));
            }
            _ => template.advice.push(format!(
                "WP needs a clause `assigns` for '{}', which could not be inferred",
                definition.name
            )),
        }
    }
}

/// C code in one line, without its comments and line markers.
fn without_comments(code: &str) -> String {
    let (mut line, mut end) = (String::new(), 0);
    for token in tokenize(code) {
        if token.start > end {
            line.push(' ');
        }
        line += token.text;
        end = token.start + token.text.len();
    }
    line
}

/// The definition of a function.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Definition<'a> {
    name: &'a str,
    parameters: Vec<&'a str>,
    /// The text before the body.
    prototype: Range,
    body: Range,
}

/// The variable from which a place is reached.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Root<'a> {
    Global(&'a str),
    Parameter(&'a str),
    Automatic,
}

/// An operator that leads from one place to another.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    /// A member or the elements of an array, by their suffix.
    Part(String),
    Dereference,
    /// All that a pointer reaches by arithmetic, by its subscript.
    Around(String),
}

/// A set of lvalues, in terms of the state at the entry of a function.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Place<'a> {
    root: Root<'a>,
    steps: Vec<Step>,
}

impl Place<'_> {
    fn then(mut self, step: Step) -> Self {
        self.steps.push(step);
        self
    }

    /// Whether the place is a part of a variable that ends with the call.
    fn is_local(&self) -> bool {
        !matches!(self.root, Root::Global(_))
            && self.steps.iter().all(|step| matches!(step, Step::Part(_)))
    }
}

impl std::fmt::Display for Place<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (Root::Global(name) | Root::Parameter(name)) = self.root else {
            unreachable!("`Callees::writes` leaves out automatic variables");
        };
        f.write_str(&self.steps.iter().fold(name.to_owned(), |text, step| match step {
            Step::Part(suffix) | Step::Around(suffix) => operand(&text) + suffix,
            Step::Dereference => format!("*{text}"),
        }))
    }
}

/// What is written through a pointer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    Target,
    AnyElement,
}

struct Callees<'a> {
    site: &'a Site<'a>,
    unit: UnitModel<'a>,
    /// What each function writes; `None` if that is unknown, or is still being computed.
    frames: BTreeMap<Definition<'a>, Option<BTreeSet<Place<'a>>>>,
}

impl<'a> Callees<'a> {
    /// The definition in this file of the function that the expression `callee` names.
    fn definition(&self, callee: ExprRef) -> Option<Definition<'a>> {
        let ast = self.unit.ast();
        let name = self.function(callee)?;
        ast.items.iter().find_map(|item| {
            let Item::Function { declarator, body, range, .. } = item else { return None };
            if declarator.name()?.0 != name {
                return None;
            }
            let body = ast.stmt_range(*body);
            let parameters = declarator.params()?.iter().filter_map(|it| it.declarator.name());
            let parameters = parameters.map(|(name, _)| name).collect();
            Some(Definition { name, parameters, prototype: (range.0, body.0), body })
        })
    }

    /// The name of the function that is called; `None` for a call through a pointer.
    fn function(&self, callee: ExprRef) -> Option<&'a str> {
        let declaration = self.unit.referent(callee)?;
        (declaration.kind == DeclarationKind::Function).then_some(declaration.name)
    }

    fn frame(&mut self, function: &Definition<'a>) -> Option<BTreeSet<Place<'a>>> {
        if !self.frames.contains_key(function) {
            self.frames.insert(function.clone(), None);
            let frame = self.writes(function);
            self.frames.insert(function.clone(), frame);
        }
        self.frames[function].clone()
    }

    fn writes(&mut self, function: &Definition<'a>) -> Option<BTreeSet<Place<'a>>> {
        let (unit, mut places) = (self.unit, BTreeSet::new());
        for at in exprs_within(unit, function.body) {
            match *unit.ast().expr(at) {
                Expr::Assign(_, target, _) | Expr::Update { target, .. } => {
                    places.insert(self.place(target)?);
                }
                Expr::Call(callee, ref args) => places.extend(self.call(callee, args)?),
                Expr::Assembly(_) | Expr::Other(_) => return None,
                _ => {}
            }
        }
        places.retain(|place| !place.is_local());
        let has_name = |place: &Place<'_>| match place.root {
            Root::Global(name) => !function.parameters.contains(&name),
            Root::Parameter(_) => true,
            Root::Automatic => false,
        };
        places.iter().all(has_name).then_some(places)
    }

    /// What a call writes, in the terms of the caller.
    fn call(&mut self, callee: ExprRef, args: &[ExprRef]) -> Option<Vec<Place<'a>>> {
        let Some(definition) = self.definition(callee) else {
            return self.external_call(callee, args);
        };
        let mut places = Vec::new();
        for place in self.frame(&definition)? {
            let Root::Parameter(name) = place.root else {
                places.push(place);
                continue;
            };
            let argument = *args.get(definition.parameters.iter().position(|it| *it == name)?)?;
            let (first, rest) = place.steps.split_first()?;
            let start = match first {
                Step::Dereference => self.pointee(argument, Reach::Target)?,
                Step::Around(_) => self.pointee(argument, Reach::AnyElement)?,
                Step::Part(_) => self.place(argument)?.then(first.clone()),
            };
            places.push(rest.iter().cloned().fold(start, Place::then));
        }
        Some(places)
    }

    /// Like Frama-C, guesses that a function without a body writes through its non-`const` pointers.
    fn external_call(&self, callee: ExprRef, args: &[ExprRef]) -> Option<Vec<Place<'a>>> {
        self.function(callee)?;
        let read_only = self.unit.read_only_parameters(self.unit.resolve(callee)?);
        let mut places = Vec::new();
        for (&argument, &is_read_only) in args.iter().zip(read_only) {
            let ty = self.site.type_at(self.unit.ast().expr_range(argument));
            if !is_read_only && ty.and_then(Type::inner).is_some() {
                places.push(self.pointee(argument, Reach::AnyElement)?);
            }
        }
        Some(places)
    }

    /// The place of an lvalue, in which each index stands for all.
    fn place(&self, lvalue: ExprRef) -> Option<Place<'a>> {
        match *self.unit.ast().expr(lvalue) {
            Expr::Ident(_) => {
                Some(Place { root: root(self.unit.referent(lvalue)?)?, steps: Vec::new() })
            }
            Expr::Member { object, field, arrow } => {
                let whole =
                    if arrow { self.pointee(object, Reach::Target) } else { self.place(object) };
                Some(whole?.then(Step::Part(format!(".{field}"))))
            }
            Expr::Index(pointer, _) => self.pointee(pointer, Reach::AnyElement),
            Expr::Unary(Unary::Deref, pointer) => self.pointee(pointer, Reach::Target),
            _ => None,
        }
    }

    /// The place that a write through `pointer` may change.
    fn pointee(&self, pointer: ExprRef, reach: Reach) -> Option<Place<'a>> {
        match *self.unit.ast().expr(pointer) {
            Expr::Unary(Unary::AddrOf, lvalue) => return self.place(lvalue),
            Expr::Binary(Binary::Add | Binary::Sub, start, _)
            | Expr::Update { target: start, .. } => return self.pointee(start, Reach::AnyElement),
            _ => {}
        }
        let ty = self.site.type_at(self.unit.ast().expr_range(pointer))?;
        let subscript = any_index(ty, self.site.program.machine);
        let step = match ty.kind {
            Kind::Array(..) => Step::Part(subscript),
            Kind::Pointer(_) if ty.is_void_pointer() => return None,
            Kind::Pointer(_) if reach == Reach::Target && !self.is_assigned(pointer) => {
                Step::Dereference
            }
            Kind::Pointer(_) => Step::Around(subscript),
            _ => return None,
        };
        Some(self.place(pointer)?.then(step))
    }

    /// Whether an expression names a variable that is assigned anywhere in its scope.
    fn is_assigned(&self, expr: ExprRef) -> bool {
        let unit = self.unit;
        let Some(variable) = unit.resolve(expr) else { return false };
        exprs_within(unit, unit.declaration(variable).scope).any(|at| match *unit.ast().expr(at) {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => {
                unit.resolve(target) == Some(variable)
            }
            _ => false,
        })
    }
}

/// Returns `None` for a static variable of a block, which a contract cannot name.
fn root<'a>(variable: &Declaration<'a>) -> Option<Root<'a>> {
    if variable.kind == DeclarationKind::Parameter {
        Some(Root::Parameter(variable.name))
    } else if variable.has_file_scope() {
        Some(Root::Global(variable.name))
    } else if variable.storage == Storage::None {
        Some(Root::Automatic)
    } else {
        None
    }
}
