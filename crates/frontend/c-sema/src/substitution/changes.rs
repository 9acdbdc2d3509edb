// SPDX-License-Identifier: Apache-2.0
//! The changes that substitutions make to a unit. They are applied to its syntax tree, and printed
//! as C only for a compiler or another tool.

use std::collections::{BTreeMap, BTreeSet};

use c_syntax::ast::{Ast, Decl, Declarator, Expr, ExprRef, Item, Range, Stmt, Storage, TypeSpec};
use c_syntax::edit::{self, Edit};
use c_syntax::error::ParseError;
use c_syntax::{Annotation, Token, tokenize};

/// A declaration or definition at file scope.
#[derive(Clone, Copy, Debug)]
pub(super) struct Site {
    /// The position of the declaration among the items of the unit.
    pub(super) item: usize,
    pub(super) name: Range,
    pub(super) body: Option<Range>,
    pub(super) is_static: bool,
}

/// A place where an identifier is written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Occurrence {
    /// A range that contains the identifier and no other identifier.
    pub(super) range: Range,
    /// The expression for the identifier, unless the identifier is in a declarator or an attribute.
    pub(super) expr: Option<ExprRef>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Renaming {
    pub(super) old: String,
    pub(super) new: String,
}

/// The renamings, removed bodies and changes of linkage that function substitutions make in one
/// unit.
#[derive(Clone, Default, Debug)]
pub struct Changes {
    pub(super) renamed: BTreeMap<Occurrence, Renaming>,
    /// The declarations that become external and not inline.
    pub(super) externalised: Vec<Site>,
    /// The definitions that become declarations.
    pub(super) removed: Vec<Site>,
    /// The declarations after which a new name is declared with the type of the old one.
    pub(super) declared: Vec<(Site, Renaming)>,
}

fn slice(text: &str, (start, end): Range) -> &str {
    &text[start as usize..end as usize]
}

/// Whether a definition declares its parameters after their list.
fn is_old_style(text: &str, name: Range, body: Range) -> bool {
    tokenize(slice(text, (name.1, body.0))).last().is_some_and(|token| token.text == ";")
}

impl Changes {
    /// Whether nothing is changed.
    pub fn is_empty(&self) -> bool {
        self.renamed.is_empty() && self.externalised.is_empty() && self.removed.is_empty()
    }

    /// The bodies that are removed.
    pub fn removed_bodies(&self) -> impl Iterator<Item = Range> {
        self.removed.iter().filter_map(|site| site.body)
    }

    /// Whether an offset lies in a body that is removed.
    pub(super) fn is_removed(&self, at: u32) -> bool {
        self.removed_bodies().any(|(start, end)| (start..end).contains(&at))
    }

    /// A text for each change, without offsets. `text` is that of the unit.
    pub fn describe(&self, text: &str) -> BTreeSet<String> {
        let renamed = self.renamed.values().map(|Renaming { old, new }| format!("{old} is {new}"));
        let named = |site: &Site, change: &str| format!("{} {change}", slice(text, site.name));
        let externalised = self.externalised.iter().map(|site| named(site, "is external"));
        let removed = self.removed.iter().map(|site| named(site, "has no body"));
        renamed.chain(externalised).chain(removed).collect()
    }

    /// Applies these changes to the syntax tree `ast`. The source `text` is not changed, so offsets
    /// stay valid.
    pub fn apply<'a>(&'a self, ast: &mut Ast<'a>, text: &str) {
        if self.is_empty() {
            return;
        }
        self.rename(ast);
        for site in &self.externalised {
            let (Item::Decl(Decl { storage, .. }) | Item::Function { storage, .. }) =
                &mut ast.items[site.item];
            if *storage == Storage::Static {
                *storage = Storage::None;
            }
            if let Some(annotations) = ast.annotations.get_mut(&site.name.0) {
                use Annotation::{AlwaysInline, GnuInline, Inline};
                annotations.retain(|one| !matches!(one, Inline | AlwaysInline | GnuInline));
            }
        }
        for site in &self.removed {
            if let (Item::Function { declarator, .. }, Some(body)) =
                (&mut ast.items[site.item], site.body)
                && is_old_style(text, site.name, body)
            {
                forget_parameters(declarator);
            }
            ast.items[site.item].remove_body();
        }
        if !self.removed.is_empty() {
            ast.erase(|at| self.is_removed(at));
            // Pragmas stay in effect.
            ast.links
                .retain(|&(at, _)| !self.is_removed(at) || text[at as usize..].starts_with('#'));
        }
        let mut declared = Vec::from_iter(&self.declared);
        declared.sort_by_key(|(site, _)| site.item);
        for (site, Renaming { old, new }) in declared.into_iter().rev() {
            let end = site.body.unwrap_or(site.name).1;
            ast.exprs.push((Expr::Ident(old), (end, end)));
            let spec = TypeSpec::TypeofValue(ExprRef(ast.exprs.len() as u32 - 1));
            // Declarators are identified by their offsets, and none starts at this one.
            let range = (site.name.0 + 1, site.name.1);
            let items = vec![(Declarator::Name(new, range), None, range)];
            let decl = Decl { storage: Storage::Extern, spec, items };
            ast.items.insert(site.item + 1, Item::Decl(decl));
        }
    }

    fn rename<'a>(&'a self, ast: &mut Ast<'a>) {
        for (occurrence, Renaming { new, .. }) in &self.renamed {
            if let Some(at) = occurrence.expr {
                ast.exprs[at.0 as usize].0 = Expr::Ident(new);
            }
        }
        let mut declarators = Vec::new();
        for item in &mut ast.items {
            match item {
                Item::Decl(decl) => declarators.extend(decl.items.iter_mut().map(|one| &mut one.0)),
                Item::Function { declarator, .. } => declarators.push(declarator),
            }
        }
        for (stmt, _) in &mut ast.stmts {
            if let Stmt::Decl(decl) = stmt {
                declarators.extend(decl.items.iter_mut().map(|one| &mut one.0));
            }
        }
        for (name, range) in declarators.into_iter().filter_map(Declarator::name_mut) {
            let Some(Renaming { old, new }) = self.renamed.get(&Occurrence { range, expr: None })
            else {
                continue;
            };
            *name = new;
            let hooks = ast.hooks.iter_mut().map(|(name, _)| name);
            let handlers = ast.handlers.iter_mut().map(|(name, _)| name);
            for name in hooks.chain(handlers).chain(&mut ast.in_sections) {
                if name == old {
                    *name = new;
                }
            }
        }
    }

    /// Applies these changes to the unit's source `text` and returns the result, in which all line
    /// numbers are preserved.
    ///
    /// # Errors
    ///
    /// A function to be exported has its `static` before the definition of a type.
    pub(crate) fn print(&self, text: &str) -> Result<String, ParseError> {
        if self.is_empty() {
            return Ok(text.to_owned());
        }
        let mut tokens = tokenize(text);
        tokens.retain(|token| token.directive().is_none());
        let mut printer = Printer { tokens: &tokens, edits: BTreeMap::new() };
        for (occurrence, Renaming { old, new }) in &self.renamed {
            for token in printer.within(occurrence.range).iter().filter(|token| token.text == old) {
                printer.replace(token, new.clone());
            }
        }
        self.externalised.iter().try_for_each(|site| printer.externalise(site))?;
        for site in &self.removed {
            let Some(body) = site.body else { continue };
            // An old-style definition also loses its parameters.
            let (start, ending) = if is_old_style(text, site.name, body) {
                (site.name.1, "();")
            } else {
                (body.0, ";")
            };
            printer.blank((start, body.1), |_| true);
            for brace in printer.within((body.1 - 1, body.1)) {
                printer.replace(brace, ending.into());
            }
        }
        let declarations = self.declared.iter().map(|(site, Renaming { old, new })| Edit {
            at: printer.end(site) as usize,
            replaced: 0,
            text: format!(" extern __typeof__({old}) {new};"),
        });
        let mut edits = Vec::from_iter(declarations);
        edits.extend(printer.edits.into_values());
        Ok(edit::applied(text, edits))
    }
}

/// Makes the declarator of a function one without a prototype.
fn forget_parameters(declarator: &mut Declarator<'_>) {
    match declarator {
        Declarator::Function(inner, params, _) if matches!(**inner, Declarator::Name(..)) => {
            params.clear();
        }
        Declarator::Function(inner, ..)
        | Declarator::Pointer(inner, _)
        | Declarator::Array(inner, _) => forget_parameters(inner),
        Declarator::Name(..) | Declarator::Abstract => {}
    }
}

/// Collects the token-level edits that apply the changes to the text of a unit.
struct Printer<'t> {
    tokens: &'t [Token<'t>],
    /// The last edit of each token, by its offset.
    edits: BTreeMap<usize, Edit>,
}

impl<'t> Printer<'t> {
    fn within(&self, (start, end): Range) -> &'t [Token<'t>] {
        let index =
            |offset: u32| self.tokens.partition_point(|token| token.start < offset as usize);
        &self.tokens[index(start)..index(end)]
    }

    fn replace(&mut self, token: &Token<'_>, text: String) {
        self.edits.insert(token.start, Edit { at: token.start, replaced: token.text.len(), text });
    }

    fn blank(&mut self, range: Range, selects: impl Fn(&str) -> bool) {
        for token in self.within(range).iter().filter(|token| selects(token.text)) {
            self.replace(token, " ".repeat(token.text.len()));
        }
    }

    /// The offset after a declaration.
    fn end(&self, site: &Site) -> u32 {
        let semicolon = || self.within((site.name.1, u32::MAX)).iter().find(|one| one.text == ";");
        match site.body {
            Some((_, end)) => end,
            None => semicolon().map_or(site.name.1, |token| token.start as u32 + 1),
        }
    }

    fn externalise(&mut self, site: &Site) -> Result<(), ParseError> {
        let before = self.within((0, site.name.0));
        let specifiers =
            before.rsplit(|token| matches!(token.text, ";" | "}")).next().unwrap_or_default();
        if site.is_static && specifiers.iter().all(|token| token.text != "static") {
            let construct = "this static function cannot be exported";
            return Err(ParseError::new(site.name.0, construct, "declare it on its own"));
        }
        let start = specifiers.first().map_or(site.name.0, |token| token.start as u32);
        let end = site.body.map_or(self.end(site), |body| body.0);
        self.blank((start, site.name.0), |word| word == "static");
        self.blank((start, end), |word| {
            matches!(word.trim_matches('_'), "inline" | "always_inline" | "gnu_inline")
        });
        Ok(())
    }
}
