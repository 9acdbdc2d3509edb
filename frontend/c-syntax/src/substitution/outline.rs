// SPDX-License-Identifier: Apache-2.0
//! Where a translation unit declares and uses an identifier.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::ast::{self, Ast, Declarator, Expr, Item, Stmt, Storage, TypeSpec};
use crate::tokens::{Token, tokenize};

pub(super) type Bytes = Range<usize>;

/// A declaration or definition at file scope.
#[derive(Clone)]
pub(super) struct Declaration {
    pub(super) name: Bytes,
    pub(super) is_static: bool,
    /// Whether it shares its specifiers with other declarators.
    pub(super) is_shared: bool,
    pub(super) body: Option<Bytes>,
    /// The number of parameters, if it has a prototype.
    pub(super) arity: Option<usize>,
}

/// The occurrences of one ordinary identifier.
#[derive(Default)]
pub(super) struct Occurrences {
    pub(super) declarations: Vec<Declaration>,
    /// Redeclarations in blocks.
    pub(super) redeclarations: Vec<Bytes>,
    /// The uses that are not shadowed.
    pub(super) uses: Vec<Bytes>,
    /// The scopes of local entities with the same name.
    pub(super) shadowed: Vec<Bytes>,
}

impl Occurrences {
    pub(super) fn definition(&self) -> Option<&Declaration> {
        self.declarations.iter().rfind(|declaration| declaration.body.is_some())
    }

    pub(super) fn is_static(&self) -> bool {
        self.declarations.iter().any(|declaration| declaration.is_static)
    }

    /// All places that denote the entity with linkage.
    pub(super) fn all(&self) -> impl Iterator<Item = &Bytes> {
        let declared = self.declarations.iter().map(|declaration| &declaration.name);
        declared.chain(&self.redeclarations).chain(&self.uses)
    }
}

/// A parsed and tokenized unit.
pub(super) struct Outline<'a> {
    ast: Ast<'a>,
    tokens: Vec<Token<'a>>,
    /// The names with internal linkage.
    statics: BTreeSet<&'a str>,
}

fn bytes((start, end): ast::Range) -> Bytes {
    start as usize..end as usize
}

pub(super) fn extent(token: &Token<'_>) -> Bytes {
    token.start..token.start + token.text.len()
}

fn arity(declarator: &Declarator<'_>) -> Option<usize> {
    declarator.params().map(<[_]>::len).filter(|count| *count > 0)
}

impl<'a> Outline<'a> {
    pub(super) fn new(ast: Ast<'a>, text: &'a str) -> Self {
        let mut tokens = tokenize(text);
        tokens.retain(|token| token.directive().is_none());
        let declarators = ast.items.iter().flat_map(|item| match item {
            Item::Decl(decl) if decl.storage == Storage::Static => {
                decl.items.iter().map(|(declarator, ..)| declarator).collect()
            }
            Item::Function { storage: Storage::Static, declarator, .. } => vec![declarator],
            Item::Decl(_) | Item::Function { .. } => Vec::new(),
        });
        let statics = declarators.filter_map(|it| Some(it.name()?.0)).collect();
        Self { ast, tokens, statics }
    }

    pub(super) fn find(&self, wanted: &str) -> Occurrences {
        let named = |declarator: &Declarator<'_>| {
            declarator.name().filter(|(name, _)| *name == wanted).map(|(_, range)| bytes(range))
        };
        let mut found = Occurrences::default();
        let mut declare = |declarator, storage, is_shared, body| {
            found.declarations.extend(named(declarator).map(|name| Declaration {
                name,
                is_static: storage == Storage::Static,
                is_shared,
                body,
                arity: arity(declarator),
            }));
        };
        for item in &self.ast.items {
            match item {
                Item::Decl(decl) => {
                    for (declarator, ..) in &decl.items {
                        declare(declarator, decl.storage, decl.items.len() > 1, None);
                    }
                }
                Item::Function { storage, declarator, body, .. } => {
                    let body = bytes(self.ast.stmts[body.0 as usize].1);
                    let params = declarator.params().into_iter().flatten();
                    let params = params.filter_map(|param| named(&param.declarator));
                    found.shadowed.extend(params.map(|name| name.start..body.end));
                    declare(declarator, *storage, false, Some(body));
                }
            }
        }
        for (stmt, range) in &self.ast.stmts {
            let Stmt::Decl(decl) = stmt else { continue };
            if let TypeSpec::Enum { items: Some(items), .. } = decl.spec.unqualified()
                && items.iter().any(|(name, _)| *name == wanted)
            {
                found.shadowed.push(self.scope(range.0 as usize));
            }
            for (declarator, ..) in &decl.items {
                let Some(name) = named(declarator) else { continue };
                match declarator.is_function() || decl.storage == Storage::Extern {
                    true => found.redeclarations.push(name),
                    false => found.shadowed.push(self.scope(name.start)),
                }
            }
        }
        let operands = self.ast.exprs.iter().filter_map(|(expr, range)| match expr {
            Expr::Ident(name) if *name == wanted => {
                self.within(&bytes(*range)).iter().find(|token| token.text == wanted)
            }
            _ => None,
        });
        let handlers = self.tokens.windows(3).filter_map(|tokens| {
            let is_handler = tokens[2].text == wanted
                && (tokens[0].text.trim_matches('_'), tokens[1].text) == ("cleanup", "(");
            is_handler.then_some(&tokens[2])
        });
        found.uses.extend(operands.chain(handlers).map(extent));
        found.uses.retain(|name| !found.shadowed.iter().any(|scope| scope.contains(&name.start)));
        found
    }

    /// From an offset to the end of the innermost block around it.
    fn scope(&self, start: usize) -> Bytes {
        let blocks = self.ast.stmts.iter().filter(|(stmt, range)| {
            matches!(stmt, Stmt::Block { .. } | Stmt::For { .. }) && bytes(*range).contains(&start)
        });
        start..blocks.map(|(_, range)| range.1 as usize).min().unwrap_or(start)
    }

    /// Whether a function is declared `static` anywhere at file scope.
    pub(super) fn is_static(&self, function: &str) -> bool {
        self.statics.contains(function)
    }

    /// The defined functions with the offsets of their names.
    pub(super) fn functions(&self) -> impl Iterator<Item = (&'a str, usize)> {
        self.ast.items.iter().filter_map(|item| match item {
            Item::Function { declarator, .. } => {
                declarator.name().map(|(name, range)| (name, range.0 as usize))
            }
            Item::Decl(_) => None,
        })
    }

    pub(super) fn within(&self, bytes: &Bytes) -> &[Token<'a>] {
        let index = |offset| self.tokens.partition_point(|token| token.start < offset);
        &self.tokens[index(bytes.start)..index(bytes.end)]
    }

    /// The offset after a declaration.
    pub(super) fn end(&self, declaration: &Declaration) -> usize {
        let rest = self.within(&(declaration.name.end..usize::MAX));
        let semicolon = || rest.iter().find(|token| token.text == ";").map(extent);
        declaration.body.clone().or_else(semicolon).map_or(declaration.name.end, |last| last.end)
    }

    /// The tokens of a declaration before the offset of its name, without the members of structures.
    pub(super) fn specifiers(&self, name: usize) -> &[Token<'a>] {
        let before = self.within(&(0..name));
        before.rsplit(|token| matches!(token.text, ";" | "}")).next().unwrap_or_default()
    }
}
