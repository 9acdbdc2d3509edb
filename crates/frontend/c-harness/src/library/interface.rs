// SPDX-License-Identifier: Apache-2.0
//! The public functions of a library, and the unit to which the driver is appended.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use c_sema::DeclarationKind;
use c_syntax::Annotation;
use c_syntax::ast::Storage;
use cfa::LineTable;
use cfa::types::{Kind, RecordType, Type};
use itertools::Itertools;

use super::conditions::{self, Condition};
use super::effects::{Analysis, Definition, Effects, Origin, Use};
use super::{Documentation, LeftOut, Public, untried};
use crate::lasting_state::Mentions;
use crate::names::Name;
use crate::unit::Unit;

/// One of the reasons why a function is left out.
pub(super) const UNDEFINED: &str = "none of the files defines it";

pub(super) struct Parameter<'a> {
    pub(super) name: &'a str,
    pub(super) ty: Type,
    /// The text of the length, if the parameter is declared as an array with one.
    pub(super) declared_length: Option<String>,
}

/// A public function with a definition.
pub(super) struct Function<'a> {
    pub(super) name: &'a str,
    /// The unit with the definition.
    pub(super) unit: &'a Unit<'a>,
    pub(super) params: Vec<Parameter<'a>>,
    pub(super) result: Type,
    pub(super) effects: Rc<Effects<'a>>,
    pub(super) preconditions: Vec<Condition>,
    /// Whether it may assign to a static object, also by indirect calls, which its effects omit.
    assigns_statics: bool,
}

impl<'a> Function<'a> {
    /// Fails with the reason why no driver calls the function.
    fn new(
        unit: &'a Unit<'a>,
        definition: Definition<'a>,
        analysis: &mut Analysis<'a>,
        assigns_statics: bool,
    ) -> Result<Self, String> {
        let signature = unit.signature(definition.declarator).ok_or("its type is unknown")?;
        if signature.is_variadic && !signature.params.is_empty()
            || signature.params.iter().any(|ty| matches!(ty.kind, Kind::VaList))
        {
            return Err("it takes variable arguments".into());
        }
        if unit.is_noreturn(definition.name) {
            return Err("it does not return".into());
        }
        let length = |ty: &Type| {
            if let Kind::Array(_, length) = &ty.kind { length.text() } else { None }
        };
        let constant_length = |ty: &Type| ty.length().map(|it| it.to_string());
        let prototypes = unit.prototypes(definition.name);
        let params = definition.parameters().into_iter().zip(&signature.params);
        let params = Vec::from_iter(params.enumerate().map(|(at, (name, ty))| {
            Parameter {
                name: if name.is_empty() { "unnamed" } else { name },
                ty: ty.adjusted(),
                declared_length: prototypes
                    .iter()
                    .filter_map(|it| it.params.get(at))
                    .find_map(constant_length)
                    .or_else(|| length(ty)),
            }
        }));
        if params
            .iter()
            .map(|it| &it.ty)
            .chain([&signature.result])
            .any(|ty| ty.declare("").is_none())
        {
            return Err("one of its types has no name".into());
        }
        Ok(Self {
            name: definition.name,
            unit,
            preconditions: conditions::asserted(unit, definition.body, &params),
            params,
            result: signature.result.clone(),
            effects: analysis.effects(definition),
            assigns_statics,
        })
    }

    /// Whether the name has one of the `words`.
    pub(super) fn is_named(&self, words: &[&str]) -> bool {
        Name::new(self.name).has(words)
    }

    /// Whether the function uses the parameter at a position in some way.
    pub(super) fn uses(&self, at: usize, usage: Use<'a>) -> bool {
        self.effects.has(Origin::Parameter(at), usage)
    }

    /// Whether the function changes memory that the parameter at a position leads to.
    pub(super) fn changes(&self, at: usize) -> bool {
        self.uses(at, Use::Written) || self.effects.has(Origin::Inside(at), Use::Written)
    }

    /// The members that the function reads through a parameter before it writes them.
    pub(super) fn needed_members(&self, at: usize) -> impl Iterator<Item = &'a str> {
        self.effects.uses(Origin::Parameter(at)).filter_map(|usage| match usage {
            Use::NeedsMember(member) => Some(member),
            _ => None,
        })
    }

    /// Whether the function only tells a number about the one object that it gets.
    pub(super) fn is_query(&self) -> bool {
        matches!(&self.params[..], [only] if only.ty.target().is_some())
            && matches!(self.result.kind, Kind::Bool | Kind::Integer(_))
            && !self.changes(0)
    }

    /// The number that the parameter at a position is or points to, as an expression.
    pub(super) fn value_of(&self, at: usize) -> String {
        let Parameter { name, ty, .. } = &self.params[at];
        if ty.target().is_some() { format!("*{name}") } else { (*name).into() }
    }

    /// The declaration of the function, without a semicolon.
    pub(super) fn prototype(&self) -> String {
        let params = self.params.iter().filter_map(|it| it.ty.declare(it.name)).join(", ");
        let params = if params.is_empty() { "void" } else { &params };
        self.result.declare(&format!("{}({params})", self.name)).expect("`new` has named the types")
    }

    pub(super) fn writes_globals(&self) -> bool {
        self.effects.has(Origin::Global, Use::Written) || self.effects.frees(Origin::Global)
    }

    /// Whether a call may matter to other objects than its own.
    pub(super) fn may_write_globals(&self) -> bool {
        self.assigns_statics || self.writes_globals()
    }
}

pub(super) struct Interface<'a> {
    /// In the order of their declarations.
    pub(super) functions: Vec<Function<'a>>,
    pub(super) left_out: Vec<LeftOut>,
    pub(super) units: &'a [Unit<'a>],
    /// The index of the unit to which the driver is appended.
    pub(super) host: usize,
    pub(super) documentation: Documentation,
    /// The public variables that are not `const`.
    pub(super) variables: Vec<&'a str>,
    has_headers: bool,
    /// The lines of each unit.
    lines: Vec<LineTable>,
}

/// The unit to which a driver is appended, which is the one that defines most of the public functions.
#[derive(Clone)]
pub struct Host {
    /// The index of the unit.
    pub unit: usize,
    /// The headers of the public functions that the unit does not declare.
    pub missing_headers: Vec<String>,
}

impl Host {
    pub(super) fn among<'a>(units: &'a [Unit<'a>], public: Public<'_>) -> Option<Self> {
        let all = all_declared(units, public, &Analysis::new(units));
        let counts = all.iter().filter_map(|it| it.definition).counts_by(|it| it.unit);
        let unit = (0..units.len()).rev().max_by_key(|unit| counts.get(unit))?;
        let missing =
            all.iter().filter(|it| it.definition.is_some() && !units[unit].declares(it.name));
        let missing_headers = missing.filter_map(|it| it.header.clone()).unique().collect();
        (!all.is_empty()).then_some(Self { unit, missing_headers })
    }
}

impl<'a> Interface<'a> {
    pub(super) fn new(
        units: &'a [Unit<'a>],
        public: Public<'_>,
        host: usize,
        documentation: Documentation,
    ) -> Self {
        let mut analysis = Analysis::new(units);
        let mut interface = Self {
            functions: Vec::new(),
            left_out: Vec::new(),
            units,
            host,
            documentation,
            variables: Vec::new(),
            has_headers: matches!(public, Public::DeclaredIn(_)),
            lines: units.iter().map(|unit| LineTable::new(unit.model.text(), true)).collect(),
        };
        interface.variables = untried::public_variables(&interface, public);
        let (mentions, mut innocent) = (Mentions::new(units[host].program), BTreeSet::new());
        for declared in all_declared(units, public, &analysis) {
            let assigns_statics = declared
                .definition
                .is_some_and(|it| mentions.assigns_statics(it.name, it.unit, &mut innocent));
            if let Err(reason) = interface.add(units, &declared, &mut analysis, assigns_statics) {
                interface.left_out.push(LeftOut { function: declared.name.into(), reason });
            }
        }
        interface
    }

    pub(super) fn function(&self, name: &str) -> Option<&Function<'a>> {
        self.functions.iter().find(|function| function.name == name)
    }

    /// The place in the user's files of an `offset` in a `unit`.
    pub(super) fn location(&self, unit: &Unit<'a>, offset: u32) -> cfa::Location {
        let index = self.units.iter().position(|it| std::ptr::eq(it, unit)).expect("it is a unit");
        self.lines[index].location(&unit.program.sources[index].name, offset)
    }

    /// Whether callers and the driver see the members of a `record` of a `unit`.
    pub(super) fn is_visible(&self, unit: &Unit<'a>, record: &RecordType) -> bool {
        let host = &self.units[self.host];
        let is_known = record.tag.as_ref().is_none_or(|tag| host.model.defines_tag(tag));
        let definition = unit.model.records()[record.id.0].defined_at;
        is_known && definition.is_some_and(|at| self.location(unit, at).file.ends_with(".h"))
            || std::ptr::eq(unit, host) && !self.has_headers
    }

    fn add(
        &mut self,
        units: &'a [Unit<'a>],
        declared: &Declared<'a>,
        analysis: &mut Analysis<'a>,
        assigns_statics: bool,
    ) -> Result<(), String> {
        let definition = declared.definition.ok_or(UNDEFINED)?;
        let function =
            Function::new(&units[definition.unit], definition, analysis, assigns_statics)?;
        let host = &units[self.host];
        let is_visible = |it: &Condition| it.is_visible(&function, host);
        if definition.unit != self.host && !function.preconditions.iter().all(is_visible) {
            return Err("its precondition is private to its file; verify that file alone".into());
        }
        if !host.declares(declared.name) {
            return Err("no header declares it; verify its file alone".into());
        }
        self.functions.push(function);
        Ok(())
    }
}

/// A declaration of a public function.
struct Declared<'a> {
    name: &'a str,
    /// The file with the declaration, if that is a header.
    header: Option<String>,
    definition: Option<Definition<'a>>,
}

/// The first declaration of each public function.
fn all_declared<'a>(
    units: &[Unit<'a>],
    public: Public<'_>,
    analysis: &Analysis<'a>,
) -> Vec<Declared<'a>> {
    let all = units.iter().enumerate().flat_map(|(at, unit)| declared(unit, at, public, analysis));
    all.unique_by(|it| it.name).collect()
}

/// The declarations of public functions in the `unit` with the given `index`.
fn declared<'a>(
    unit: &Unit<'a>,
    index: usize,
    public: Public<'_>,
    analysis: &Analysis<'a>,
) -> Vec<Declared<'a>> {
    let source = &unit.program.sources[index];
    let lines = LineTable::new(&source.text, true);
    let (mut found, mut statics, mut is_public_file) =
        (Vec::new(), BTreeSet::new(), BTreeMap::new());
    let all = unit.model.declarations().map(|(_, it)| it);
    let functions = Vec::from_iter(all.filter(|it| it.kind == DeclarationKind::Function));
    // A header-only library keeps its helpers static, unless all its functions are.
    let is_defined = |name| analysis.definition(index, name).is_some_and(|it| !it.is_static);
    let has_exports =
        functions.iter().any(|it| it.storage != Storage::Static && is_defined(it.name));
    for declaration in functions {
        let name = declaration.name;
        let file = lines.place(declaration.at).0.unwrap_or(&source.name);
        let definition = analysis.definition(index, name);
        if declaration.storage == Storage::Static {
            statics.insert(name);
        }
        let is_public = match public {
            Public::DeclaredIn(is_header) => {
                let is_helper = statics.contains(name) && file == source.name && has_exports;
                !is_helper && *is_public_file.entry(file).or_insert_with(|| is_header(file))
            }
            Public::ExportedBy(units) => {
                // A header of the system may define functions, such as intrinsics, only for inlining.
                let is_inlined = |it: Definition<'_>| {
                    let at = it.declarator.name().map_or(0, |(_, (at, _))| at);
                    let mut annotations = unit.ast.annotations.get(&at).into_iter().flatten();
                    annotations.any(|it| matches!(it, Annotation::Inline))
                        && lines.place(at).0.is_some_and(|file| file.ends_with(".h"))
                };
                units.contains(&index)
                    && !statics.contains(name)
                    && definition.is_some_and(|it| it.unit == index && !is_inlined(it))
            }
        };
        if is_public {
            let header = file.ends_with(".h").then(|| file.to_owned());
            found.push(Declared { name, header, definition });
        }
    }
    found
}
