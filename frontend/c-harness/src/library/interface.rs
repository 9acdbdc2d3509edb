// SPDX-License-Identifier: Apache-2.0
//! The public functions of a library, and the unit to which the driver is appended.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use c_sema::model::DeclarationKind;
use c_syntax::ast::Storage;
use cfa::location::LineTable;
use itertools::Itertools;

use super::conditions::{self, Condition};
use super::effects::{Analysis, Definition, Effects, Origin, Use};
use super::{LeftOut, Public};
use crate::names::Name;
use crate::types::{Kind, Type};
use crate::unit::{Renaming, Unit};

pub(super) struct Parameter<'a> {
    pub(super) name: &'a str,
    pub(super) ty: Type<'a>,
    /// The text of the length, if the parameter is declared as an array with one.
    pub(super) declared_length: Option<String>,
}

/// A public function with a definition.
pub(super) struct Function<'a> {
    pub(super) name: &'a str,
    /// The unit with the definition.
    pub(super) unit: &'a Unit<'a>,
    pub(super) params: Vec<Parameter<'a>>,
    pub(super) result: Type<'a>,
    pub(super) effects: Rc<Effects<'a>>,
    pub(super) preconditions: Vec<Condition>,
}

impl<'a> Function<'a> {
    /// Fails with the reason why no driver calls the function.
    fn new(
        unit: &'a Unit<'a>,
        definition: Definition<'a>,
        analysis: &mut Analysis<'a>,
    ) -> Result<Self, String> {
        let ty = unit.resolve(definition.spec, definition.declarator, &Renaming::new());
        let Kind::Function(signature) = ty.kind else { return Err("its type is unknown".into()) };
        if signature.is_variadic && !signature.params.is_empty()
            || signature.params.iter().any(|ty| matches!(ty.kind, Kind::VaList))
        {
            return Err("it takes variable arguments".into());
        }
        if unit.is_noreturn(definition.name) {
            return Err("it does not return".into());
        }
        let params = definition.parameters().into_iter().zip(&signature.params);
        let params = Vec::from_iter(params.map(|(name, ty)| Parameter {
            name: if name.is_empty() { "unnamed" } else { name },
            ty: ty.adjusted(),
            declared_length: if let Kind::Array(_, length) = &ty.kind {
                length.clone()
            } else {
                None
            },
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

    pub(super) fn writes_globals(&self) -> bool {
        self.effects.has(Origin::Global, Use::Written) || self.effects.frees(Origin::Global)
    }
}

pub(super) struct Interface<'a> {
    /// In the order of their declarations.
    pub(super) functions: Vec<Function<'a>>,
    pub(super) left_out: Vec<LeftOut>,
    /// The index of the unit that defines most of the functions. The driver is appended to it.
    pub(super) host: usize,
    /// The headers of the functions that the host does not declare.
    pub(super) missing_headers: Vec<String>,
}

impl<'a> Interface<'a> {
    pub(super) fn new(units: &'a [Unit<'a>], public: Public<'_>) -> Self {
        let mut analysis = Analysis::new(units);
        let all =
            units.iter().enumerate().flat_map(|(at, unit)| declared(unit, at, public, &analysis));
        let all = Vec::from_iter(all.unique_by(|it| it.name));
        let counts = all.iter().filter_map(|it| it.definition).counts_by(|it| it.unit);
        let host = (0..units.len()).rev().max_by_key(|unit| counts.get(unit)).unwrap_or(0);
        let mut interface =
            Self { functions: Vec::new(), left_out: Vec::new(), host, missing_headers: Vec::new() };
        for declared in all {
            if let Err(reason) = interface.add(units, &declared, &mut analysis) {
                interface.left_out.push(LeftOut { function: declared.name.into(), reason });
            }
        }
        interface
    }

    fn add(
        &mut self,
        units: &'a [Unit<'a>],
        declared: &Declared<'a>,
        analysis: &mut Analysis<'a>,
    ) -> Result<(), String> {
        let definition = declared.definition.ok_or("none of the files defines it")?;
        let function = Function::new(&units[definition.unit], definition, analysis)?;
        let host = &units[self.host];
        let is_visible = |it: &Condition| it.is_visible(&function, host);
        if definition.unit != self.host && !function.preconditions.iter().all(is_visible) {
            return Err("its precondition is private to its file; verify that file alone".into());
        }
        if !host.declares(declared.name) {
            let header =
                declared.header.as_ref().ok_or("no header declares it; verify its file alone")?;
            if !self.missing_headers.contains(header) {
                self.missing_headers.push(header.clone());
            }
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
                units.contains(&index)
                    && !statics.contains(name)
                    && definition.is_some_and(|it| it.unit == index)
            }
        };
        if is_public {
            let header = file.ends_with(".h").then(|| file.to_owned());
            found.push(Declared { name, header, definition });
        }
    }
    found
}
