// SPDX-License-Identifier: Apache-2.0
//! The function definitions of which variants can be generated.

use c_sema::types::Type;
use c_syntax::ast::{Declarator, Range};

use crate::code::{self, marker, quote_statements};
use crate::region::Region;
use crate::unit::{Function, Unit};

/// A definition with a prototype and a fixed number of parameters.
pub(crate) struct Definition<'u, 'a> {
    pub(crate) function: &'u Function<'a>,
    /// The names of the parameters.
    pub(crate) params: Vec<&'a str>,
    /// Their declarations; empty for `(void)`.
    pub(crate) declarations: String,
    /// With its braces.
    pub(crate) body: Region<'u, 'a>,
}

impl<'u, 'a> Definition<'u, 'a> {
    pub(crate) fn of(unit: &'u Unit<'a>, function: &'u Function<'a>) -> Option<Self> {
        let body = unit.region(unit.ast.stmt_range(function.body?));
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

    /// The template of the body, with other templates for some ranges. Those must be in source
    /// order; one within an earlier one is ignored.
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
