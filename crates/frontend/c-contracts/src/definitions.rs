// SPDX-License-Identifier: Apache-2.0
//! The function definitions of which variants can be generated.

use std::collections::BTreeMap;

use c_sema::types::Type;
use c_syntax::ast::{Declarator, Range};
use c_syntax::{Annotation, MANGLED};
use itertools::Itertools;

use crate::code::{self, marker, quote_statements};
use crate::region::Region;
use crate::unit::{Function, Unit};

/// A function definition that has a prototype and is not variadic, from which modified copies can
/// be generated.
pub(crate) struct Definition<'u, 'a> {
    pub(crate) function: &'u Function<'a>,
    /// The names of the parameters.
    pub(crate) params: Vec<&'a str>,
    /// The declarations of the parameters; empty for `(void)`.
    pub(crate) declarations: String,
    /// The body of the function, including its braces.
    pub(crate) body: Region<'u, 'a>,
}

impl<'u, 'a> Definition<'u, 'a> {
    pub(crate) fn of(unit: &'u Unit<'a>, function: &'u Function<'a>) -> Option<Self> {
        let body = unit.region(unit.ast.stmt_range(function.body?));
        if unit.overridden.contains(function.name) {
            return None;
        }
        let mut declarator = function.declarator;
        while let Declarator::Pointer(inner, _) = declarator {
            declarator = inner;
        }
        let Declarator::Function(inner, params, false) = declarator else { return None };
        let names = params.iter().filter_map(|param| Some(param.declarator.name()?.0));
        let names = Vec::from_iter(names);
        if !matches!(**inner, Declarator::Name(..)) || names.len() != function.ty.params.len() {
            return None;
        }
        let mut declarations = String::new();
        if !names.is_empty() {
            let header = code::tokens(&unit.source.text, (params[0].at, body.range.0));
            let header = header.take_while(|token| !unit.is_in_clause(token.start as u32));
            // An old-style definition ends with a semicolon.
            declarations = code::spelling(header).strip_suffix(')')?.to_owned();
        }
        Some(Self { function, params: names, declarations, body })
    }

    pub(crate) fn named(unit: &'u Unit<'a>, name: &str) -> Option<Self> {
        unit.declarations(name).find_map(|function| Self::of(unit, function))
    }

    pub(crate) fn returns_void(&self) -> bool {
        self.function.ty.ret == Type::Void
    }

    /// The template of a copy of the function's body in which each range in `replacements` is
    /// replaced by its template. The ranges must be in source order; a range within an earlier one
    /// is ignored.
    pub(crate) fn copy(&self, replacements: impl IntoIterator<Item = (Range, String)>) -> String {
        let (mut template, mut done) = (String::new(), self.body.range.0);
        for (range, new) in replacements {
            if range.0 >= done {
                template.extend([quote_statements((done, range.0)), marker(range), new]);
                done = range.1;
            }
        }
        template + &quote_statements((done, self.body.range.1))
    }
}

/// Fills `overridden` of each unit with the functions whose definition may be replaced, by linking
/// or because the name is in `substituted`. No variant of such a function may be generated. The
/// calls of an inline function may use the definition in their own unit.
pub(crate) fn find_overridden(units: &mut [Unit<'_>], substituted: &[String]) {
    let is_substituted = |name: &str| {
        let is_mangled = |other: &str| other.starts_with(MANGLED) && other.ends_with(name);
        substituted.iter().any(|other| other == name || is_mangled(other))
    };
    let mut definitions = BTreeMap::<&str, usize>::new();
    for function in units.iter().flat_map(|unit| &unit.functions) {
        *definitions.entry(function.name).or_default() +=
            usize::from(function.body.is_some() && !function.is_static);
    }
    for unit in units {
        for function in unit.functions.iter().filter(|function| function.body.is_some()) {
            let mut annotations = unit.ast.annotations.get(&function.range.0).into_iter().flatten();
            let is_own = function.is_static || annotations.contains(&Annotation::Inline);
            let is_redefined =
                unit.declarations(function.name).filter(|it| it.body.is_some()).count() > 1;
            if is_substituted(function.name)
                || is_redefined
                || !is_own && definitions[function.name] > 1
            {
                unit.overridden.insert(function.name);
            }
        }
    }
}

/// The text of the parameter list of `function`, which is empty for `(void)`. `None` if the
/// declaration is not a prototype, is variadic or is `static`.
pub(crate) fn prototype(unit: &Unit<'_>, function: &Function<'_>) -> Option<String> {
    if function.ty.unspecified || function.ty.variadic || function.is_static {
        return None;
    }
    if function.ty.params.is_empty() {
        return Some(String::new());
    }
    let (text, mut depth) = (&unit.source.text, 0);
    let params = function.declarator.params()?;
    let (first, last) = (params.first()?.at, params.last()?.at);
    let end = text[last as usize..].find(';').map_or(text.len(), |length| last as usize + length);
    let list = code::tokens(text, (first, end as u32)).take_while(|token| {
        depth += i32::from(token.text == "(") - i32::from(token.text == ")");
        depth >= 0
    });
    Some(code::spelling(list))
}
