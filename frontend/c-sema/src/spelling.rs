// SPDX-License-Identifier: Apache-2.0
//! Where the types at file scope are written, for tools that print C in the program's own words.

use c_syntax::ast::{Decl, Declarator, Item, TypeSpec};

use crate::model::{Declaration, DeclarationId, DeclarationKind, UnitModel};

/// The specifiers and the declarator of a declaration.
#[derive(Clone, Copy)]
pub struct Spelling<'a> {
    /// The offset of the declared name.
    pub at: u32,
    /// The specifiers.
    pub spec: &'a TypeSpec<'a>,
    /// The declarator.
    pub declarator: &'a Declarator<'a>,
}

impl<'a> UnitModel<'a> {
    /// How the last declaration of a name at file scope before an offset is written, if it is of
    /// this kind.
    pub fn spelling(self, name: &str, kind: DeclarationKind, before: u32) -> Option<Spelling<'a>> {
        let earlier = |id: &DeclarationId| self.declaration(*id).previous;
        let mut all = std::iter::successors(self.at_file_scope(name), earlier);
        all.find_map(|id| {
            let Declaration { at, kind: own, item, .. } = *self.declaration(id);
            if own != kind || at >= before {
                return None;
            }
            let is_own = |declarator: &&Declarator<'_>| self.declared_by(declarator) == Some(id);
            let (spec, declarator) = match &self.ast.items[item as usize] {
                Item::Decl(decl) => (&decl.spec, decl.items.iter().map(|one| &one.0).find(is_own)),
                Item::Function { spec, declarator, .. } => (spec, Some(declarator).filter(is_own)),
            };
            Some(Spelling { at, spec, declarator: declarator? })
        })
    }

    /// The specifier that defines a structure, union or enumeration with a tag at file scope.
    pub fn tag_definition(self, tag: &str) -> Option<&'a TypeSpec<'a>> {
        let item = &self.ast.items[*self.tables.tag_definitions.get(tag)? as usize];
        let (Item::Decl(Decl { spec, .. }) | Item::Function { spec, .. }) = item;
        definition_in(spec, tag)
    }
}

fn definition_in<'a>(spec: &'a TypeSpec<'a>, wanted: &str) -> Option<&'a TypeSpec<'a>> {
    match spec {
        TypeSpec::Qualified(inner, _) | TypeSpec::Attributed(inner, _) => {
            definition_in(inner, wanted)
        }
        TypeSpec::Record { tag, fields: Some(_), .. }
        | TypeSpec::Enum { tag, items: Some(_), .. }
            if *tag == Some(wanted) =>
        {
            Some(spec)
        }
        TypeSpec::Record { fields: Some(fields), .. } => {
            fields.iter().find_map(|field| definition_in(&field.spec, wanted))
        }
        _ => None,
    }
}
