// SPDX-License-Identifier: Apache-2.0
//! Removal of the definitions that the entry function cannot reach, like a link editor's garbage
//! collection of sections. Identifiers are resolved regardless of block scopes, which
//! over-approximates the references. A definition with a static assertion is kept, so that it is
//! evaluated.

use std::collections::BTreeSet;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::symbols::{SymbolKey, Symbols};
use c_syntax::ast::{Ast, Declarator, Expr, Item, Range, Storage, Unary};

/// A function body or the initialiser of an object.
struct Section<'a> {
    range: Range,
    symbol: SymbolKey<'a>,
    is_function: bool,
    /// Whether no other definition overrides this one.
    prevails: bool,
    is_entry: bool,
}

/// The code that [`prune`] has removed.
#[derive(Debug)]
pub struct UnreachableCode {
    /// For each source, the bodies of the removed functions in ascending order.
    pub bodies: Vec<Vec<Range>>,
    /// Descriptions of the facts about symbols that the removed bodies may still affect, such as
    /// that a symbol's address is taken.
    pub effects: BTreeSet<String>,
}

impl UnreachableCode {
    /// Describes the `bodies` that have been removed from the trees.
    pub fn new(asts: &[Ast<'_>], symbols: &Symbols<'_>, bodies: Vec<Vec<Range>>) -> Self {
        let mut effects = BTreeSet::new();
        for (file, ast) in asts.iter().enumerate() {
            for &name in &ast.taken_in_removed_code {
                if symbols.get(symbols.key(file, name)).is_some() {
                    effects.insert(format!("{file} takes the address of {name}"));
                }
            }
            for (expr, _) in &ast.exprs {
                let Expr::Ident(name) = *expr else { continue };
                if symbols.has_divergent_inline(file, name) {
                    effects.insert(format!("{file} has another definition of {name}"));
                }
                if symbols.external(name).is_some() && symbols.has_only_weak_references(name) {
                    effects.insert(format!("{name} is weak"));
                }
            }
        }
        Self { bodies, effects }
    }
}

/// Reduces unreachable functions to declarations and removes unreachable initialised objects. The
/// external symbols `roots` count as reachable. All external symbols do if a reachable undefined
/// function satisfies `may_name_program`, that is, may refer to the program's symbols by name.
/// Returns the removed function bodies of each unit.
pub fn prune<'a>(
    asts: &mut [Ast<'a>],
    symbols: &Symbols<'a>,
    roots: &[&'a str],
    may_name_program: impl Fn(&str) -> bool,
) -> Vec<Vec<Range>> {
    let mut all: Vec<_> =
        asts.iter().enumerate().map(|(file, ast)| sections(file, ast, symbols)).collect();
    let mut live = live_symbols(asts, &all, symbols, roots);
    let is_undefined_function = |key: SymbolKey<'a>| match symbols.get(key) {
        Some(symbol) => symbol.is_function && symbol.definition.is_none(),
        None => asts.iter().any(|ast| is_called(ast, key.name)),
    };
    let is_foreign = |&key: &SymbolKey<'a>| {
        key.unit.is_none() && may_name_program(key.name) && is_undefined_function(key)
    };
    if live.iter().any(is_foreign) {
        let external = all.iter().flatten().filter(|one| one.symbol.unit.is_none());
        let names = external.map(|one| one.symbol.name).chain(roots.iter().copied());
        live = live_symbols(asts, &all, symbols, &Vec::from_iter(names));
    }
    let objects: FxHashSet<_> = all
        .iter()
        .flatten()
        .filter(|one| !one.is_function && !live.contains(&one.symbol))
        .map(|one| one.symbol)
        .collect();
    for (file, (ast, dead)) in asts.iter_mut().zip(&mut all).enumerate() {
        dead.retain(|one| !live.contains(&one.symbol) || !one.prevails);
        let is_dead = |at| section_at(dead, at).is_some();
        for item in &mut ast.items {
            match item {
                Item::Function { range, .. } if is_dead(range.1 - 1) => item.remove_body(),
                Item::Decl(decl) if decl.storage != Storage::Typedef => {
                    decl.items.retain(|(declarator, ..)| {
                        let name = declarator.name();
                        name.is_none_or(|(name, _)| !objects.contains(&symbols.key(file, name)))
                    })
                }
                _ => {}
            }
        }
        for (expr, _) in ast.exprs.iter().filter(|(_, range)| is_dead(range.0)) {
            if let Expr::Unary(Unary::AddrOf, operand) = *expr {
                let names = ast.addressed_names(operand);
                ast.taken_in_removed_code.extend(names);
            }
        }
        ast.erase(is_dead);
    }
    let bodies = |dead: &Vec<Section<'_>>| {
        dead.iter().filter(|one| one.is_function).map(|one| one.range).collect()
    };
    all.iter().map(bodies).collect()
}

/// Whether a unit calls a name, which it need not declare.
fn is_called(ast: &Ast<'_>, name: &str) -> bool {
    let is_name = |callee| matches!(*ast.expr(callee), Expr::Ident(other) if other == name);
    ast.exprs.iter().any(|(expr, _)| matches!(*expr, Expr::Call(callee, ..) if is_name(callee)))
}

/// The function bodies and file-scope initialisers of the unit `file`, in source order.
fn sections<'a>(file: usize, ast: &Ast<'a>, symbols: &Symbols<'a>) -> Vec<Section<'a>> {
    let mut found = Vec::new();
    let mut add = |declarator: &Declarator<'a>, range, is_function: bool| {
        let Some((name, (start, _))) = declarator.name() else { return };
        let is_here = |span: cfa::Span| (span.file as usize, span.start) == (file, start);
        found.push(Section {
            range,
            symbol: symbols.key(file, name),
            is_function,
            prevails: !is_function
                || symbols.definition(file, name).is_some_and(|one| is_here(one.span)),
            is_entry: is_here(symbols.entry()),
        });
    };
    for item in &ast.items {
        match item {
            Item::Function { declarator, body, .. } => add(declarator, ast.stmt_range(*body), true),
            Item::Decl(decl) => {
                for (declarator, init, _) in &decl.items {
                    init.iter().for_each(|init| add(declarator, ast.expr_range(*init), false));
                }
            }
        }
    }
    found
}

fn section_at<'s, 'a>(sections: &'s [Section<'a>], at: u32) -> Option<&'s Section<'a>> {
    sections[..sections.partition_point(|one| one.range.0 <= at)]
        .last()
        .filter(|one| at < one.range.1)
}

fn is_in_definition(ast: &Ast<'_>, at: u32) -> bool {
    let contains = |range: &Range| (range.0..range.1).contains(&at);
    ast.items.iter().any(|item| matches!(item, Item::Function { range, .. } if contains(range)))
}

/// The identifiers in the expressions of a unit, and the functions that its inline assembly names, each with its place.
fn named<'a>(file: usize, ast: &Ast<'a>, symbols: &Symbols<'a>) -> Vec<(&'a str, Range)> {
    let mut found = Vec::new();
    for &(ref expr, range) in &ast.exprs {
        match expr {
            &Expr::Ident(name) => found.push((name, range)),
            Expr::Assembly(assembly) => {
                let words =
                    assembly.template.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
                let functions = words.filter(|word| symbols.is_function(file, word));
                let defined = functions.filter_map(|word| symbols.definition(file, word));
                found.extend(defined.map(|definition| (definition.identifier, range)));
            }
            _ => {}
        }
    }
    found
}

fn live_symbols<'a>(
    asts: &[Ast<'a>],
    sections: &[Vec<Section<'a>>],
    symbols: &Symbols<'a>,
    roots: &[&'a str],
) -> FxHashSet<SymbolKey<'a>> {
    let mut worklist: Vec<SymbolKey<'a>> =
        roots.iter().map(|name| SymbolKey { name, unit: None }).collect();
    let mut references: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for (file, (ast, sections)) in asts.iter().zip(sections).enumerate() {
        worklist.extend(sections.iter().filter(|one| one.is_entry).map(|one| one.symbol));
        worklist.extend(ast.hooks.iter().map(|(name, _)| symbols.key(file, name)));
        worklist.extend(ast.handlers.iter().map(|(name, _)| symbols.key(file, name)));
        worklist.extend(ast.in_sections.iter().map(|name| symbols.key(file, name)));
        let asserting = ast.static_assertions.iter().filter_map(|at| section_at(sections, *at));
        worklist.extend(asserting.map(|section| section.symbol));
        for (name, range) in named(file, ast, symbols) {
            let target = symbols.key(file, name);
            let Some(section) = section_at(sections, range.0) else {
                // Of the rest, only the sizes of the parameters of a definition may call a function.
                if symbols.get(target).is_none_or(|symbol| !symbol.is_function)
                    || is_in_definition(ast, range.0)
                {
                    worklist.push(target);
                }
                continue;
            };
            // The environment can reach an internal object through an external one.
            if !section.is_function
                && section.symbol.unit.is_none()
                && target.unit.is_some()
                && symbols.get(target).is_some_and(|symbol| !symbol.is_function)
            {
                worklist.push(section.symbol);
            }
            if section.prevails {
                let plain = Some(cfa::plain_name(name)).filter(|plain| *plain != name);
                let targets =
                    plain.map(|name| SymbolKey { name, unit: None }).into_iter().chain([target]);
                references.entry(section.symbol).or_default().extend(targets);
            }
        }
    }
    let mut live = FxHashSet::default();
    while let Some(symbol) = worklist.pop() {
        live.insert(symbol);
        worklist.extend(references.remove(&symbol).unwrap_or_default());
    }
    live
}
