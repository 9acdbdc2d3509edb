// SPDX-License-Identifier: Apache-2.0
//! Symbol resolution: which object or function an identifier with linkage denotes, and which of its
//! definitions prevails.
//!
//! `unit` applies the rules of C17 within each translation unit. This module combines the units as
//! an ELF link editor does (System V ABI, chapter 4, "Symbol Table"): a strong definition overrides
//! common ones, these override weak ones, the first of several weak ones prevails, and two strong
//! ones are an error. Tentative definitions are strong, as with gcc's default `-fno-common`,
//! unless [`make_common`] has been applied.
//!
//! Only the user's units take part. An undefined symbol is not an error: a library model or the
//! environment provides it. Which units of a build these are can be decided from their [`Interface`]s.

mod interface;
mod unit;

use cfa::ir::{Linkage, Span};
use cfa::{LineTable, Options, Source};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use c_syntax::ast::{Ast, Expr, Item, Range, Stmt, Unary};
use c_syntax::error::LoadError;

pub use interface::{
    Binding, Interface, Reference, is_in_project_header, make_common, system_header_at,
};
use unit::{Entry, Unit};

/// The identity of an object or function with linkage.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct SymbolKey<'a> {
    /// The name in the object file.
    pub name: &'a str,
    /// The unit that the symbol is local to; `None` for external linkage.
    pub unit: Option<usize>,
}

/// An object or function with linkage.
pub struct Symbol<'a> {
    /// Whether the symbol is a function rather than an object.
    pub is_function: bool,
    /// The prevailing definition; `None` if the program does not define the symbol.
    pub definition: Option<Definition<'a>>,
    /// Whether some unit declares that the function does not return.
    pub noreturn: bool,
    /// Whether some unit declares the symbol weak.
    pub weak: bool,
    /// Whether a function with external linkage returns the address of the symbol.
    pub is_returned: bool,
}

/// A definition of an object or function.
#[derive(Clone, Copy)]
pub struct Definition<'a> {
    /// The name in the source, which an assembler label makes differ from that of the symbol.
    pub identifier: &'a str,
    /// The location of the identifier.
    pub span: Span,
    /// The target of an `alias` attribute.
    pub alias: Option<&'a str>,
    strength: Strength,
    /// The initialiser, or parameters and body; `None` for a tentative definition.
    body: Option<Range>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Strength {
    Weak,
    Common,
    Strong,
}

/// Two declarations that cannot be part of one program.
struct Conflict<'a> {
    name: &'a str,
    kind: ConflictKind,
    first: Span,
    second: Span,
}

enum ConflictKind {
    Definition,
    Tentative,
    Linkage,
    Kind,
    Entry,
}

/// The resolved symbols of a program.
#[derive(Default)]
pub struct Symbols<'a> {
    symbols: IndexMap<SymbolKey<'a>, Symbol<'a>, FxBuildHasher>,
    units: Vec<Unit<'a>>,
    /// The identifiers in the expressions of each unit, regardless of scope.
    used: Vec<FxHashSet<&'a str>>,
    /// The symbols of identifiers by unit.
    keys: FxHashMap<(usize, &'a str), SymbolKey<'a>>,
    /// The targets of the symbols that the attribute `alias` defines.
    aliases: FxHashMap<SymbolKey<'a>, SymbolKey<'a>>,
    /// Inline definitions that were dropped for an external definition that may behave differently.
    divergent: FxHashSet<(usize, &'a str)>,
    entry: Option<Span>,
}

impl<'a> Symbols<'a> {
    /// Resolves the symbols of the translation units, which are given in link order.
    ///
    /// # Errors
    ///
    /// Conflicting definitions or declarations, and a missing or ambiguous entry function.
    pub fn resolve(
        sources: &'a [Source],
        asts: &[Ast<'a>],
        options: &Options,
    ) -> Result<Self, LoadError> {
        let symbols = Self::link(sources, asts, &options.entry)
            .map_err(|found| found.error(sources, options))?;
        if symbols.entry.is_none() {
            return Err(LoadError::NoEntry(options.entry.clone()));
        }
        Ok(symbols)
    }

    fn link(sources: &'a [Source], asts: &[Ast<'a>], entry: &str) -> Result<Self, Conflict<'a>> {
        let units: Vec<Unit<'a>> = (0..)
            .zip(asts)
            .map(|(file, ast)| unit::read(file, ast, &sources[file as usize].text))
            .collect::<Result<_, _>>()?;
        let mut all = Symbols {
            used: asts.iter().map(|ast| identifiers(ast).collect()).collect(),
            ..Self::default()
        };
        let entries = || units.iter().flatten();
        // Definitions come first, because they decide what the other declarations refer to.
        for (name, entry) in entries().filter(|(_, entry)| entry.definition.is_some()) {
            all.add(name, entry, entry.linkage, entry.definition)?;
        }
        for (name, entry) in entries().filter(|(_, entry)| entry.definition.is_none()) {
            match entry.inline.filter(|inline| all.selects_inline(entry, inline, sources, asts)) {
                Some(inline) => all.add(name, entry, Linkage::Internal, Some(inline))?,
                None => all.add(name, entry, entry.linkage, None)?,
            }
        }
        // The assembler binds references to a local label before the link editor sees them.
        for (name, entry) in entries().filter(|(_, entry)| entry.linkage == Linkage::Internal) {
            let file = entry.span.file as usize;
            if let Some(label) =
                entry.label.filter(|label| units[file].get(label).is_none_or(|e| e.label.is_none()))
            {
                all.keys.insert((file, label), SymbolKey { name, unit: Some(file) });
            }
        }
        all.aliases =
            all.symbols.keys().filter_map(|key| Some((*key, all.target(*key)?))).collect();
        all.units = units;
        for (file, ast) in asts.iter().enumerate() {
            for name in all.returned_addresses(file, ast) {
                let key = all.key(file, name);
                all.symbols.entry(key).and_modify(|symbol| symbol.is_returned = true);
            }
        }
        all.entry = all.find_entry(entry)?;
        Ok(all)
    }

    /// The identifiers `x` of a unit for which a function with external linkage has `return &x`.
    fn returned_addresses(&self, file: usize, ast: &Ast<'a>) -> Vec<&'a str> {
        let mut names = Vec::new();
        for (stmt, (at, _)) in &ast.stmts {
            if let Stmt::Return(Some(value)) = *stmt
                && let Expr::Unary(Unary::AddrOf, operand) = *ast.expr(value)
                && let Expr::Ident(name) = *ast.expr(operand)
            {
                let publishes = |item: &Item<'a>| {
                    let Item::Function { declarator, range, .. } = item else { return false };
                    let is_hidden = |(stmt, (start, _)): &(Stmt<'a>, Range)| {
                        let Stmt::Decl(decl) = stmt else { return false };
                        let mut declared = decl.items.iter().filter_map(|item| item.0.name());
                        (range.0..*at).contains(start) && declared.any(|own| own.0 == name)
                    };
                    (range.0..range.1).contains(at)
                        && declarator.name().is_some_and(|own| self.key(file, own.0).unit.is_none())
                        && !ast.stmts.iter().any(is_hidden)
                };
                names.extend(ast.items.iter().any(publishes).then_some(name));
            }
        }
        names
    }

    fn add(
        &mut self,
        name: &'a str,
        entry: &Entry<'a>,
        linkage: Linkage,
        definition: Option<Definition<'a>>,
    ) -> Result<(), Conflict<'a>> {
        let file = entry.span.file as usize;
        let key = match (linkage, entry.label) {
            (Linkage::Internal, _) => SymbolKey { name, unit: Some(file) },
            // System headers redirect library functions to variants of themselves, such as
            // `__isoc99_scanf`. Their models go by the identifier.
            (_, Some(label))
                if definition.is_some() || self.defines(label) || self.defines(name) =>
            {
                SymbolKey { name: label, unit: None }
            }
            _ => SymbolKey { name, unit: None },
        };
        self.keys.insert((file, name), key);
        let is_function = entry.is_function;
        let symbol = Symbol {
            is_function,
            definition: None,
            noreturn: false,
            weak: false,
            is_returned: false,
        };
        let symbol = self.symbols.entry(key).or_insert(symbol);
        // A second name may serve only the calls that do not return, as `__error_noreturn` does.
        symbol.noreturn |= entry.noreturn && (key.name == name || definition.is_some());
        symbol.weak |= entry.weak;
        let Some(old) = symbol.definition else {
            symbol.definition = definition;
            return Ok(());
        };
        let conflict = |kind, second| Err(Conflict { name, kind, first: old.span, second });
        match definition {
            Some(new) if old.strength == Strength::Strong && new.strength == Strength::Strong => {
                let tentative = !is_function && (old.body.is_none() || new.body.is_none());
                return conflict(
                    if tentative { ConflictKind::Tentative } else { ConflictKind::Definition },
                    new.span,
                );
            }
            _ if symbol.is_function != is_function
                && (definition.is_some() || self.used[file].contains(name)) =>
            {
                return conflict(ConflictKind::Kind, entry.span);
            }
            Some(new) if new.strength > old.strength => symbol.definition = definition,
            _ => {}
        }
        Ok(())
    }

    /// The symbol that the alias `key` finally stands for; `None` if `key` is no alias. The
    /// assembler binds an alias to the definition in its own unit, so the result is also `None` if
    /// another unit overrides that definition.
    fn target(&self, mut key: SymbolKey<'a>) -> Option<SymbolKey<'a>> {
        let alias = self.symbols.get(&key)?;
        let mut definition = alias.definition?;
        let file = definition.span.file;
        // The bound ends cycles.
        for _ in 0..self.symbols.len() {
            key = self.key(file as usize, definition.alias?);
            let target = self.symbols.get(&key).filter(|it| it.is_function == alias.is_function)?;
            definition = target.definition.filter(|found| found.span.file == file)?;
            if definition.alias.is_none() {
                return Some(key);
            }
        }
        None
    }

    /// Whether the unit's calls run its `inline` definition rather than the external one. C17
    /// 6.7.4p7 leaves the choice open; gcc without optimisation calls the external definition
    /// unless the function is `always_inline`. If the external definition is chosen and may behave
    /// differently, records that in `divergent`.
    fn selects_inline(
        &mut self,
        entry: &Entry<'a>,
        inline: &Definition<'a>,
        sources: &[Source],
        asts: &[Ast<'a>],
    ) -> bool {
        let (file, name) = (inline.span.file as usize, inline.identifier);
        let Some(external) =
            self.external(entry.label.unwrap_or(name)).and_then(|symbol| symbol.definition)
        else {
            return true;
        };
        // The address of the function is that of the external definition.
        let calls = || asts[file].calls_by_name().filter(|(callee, _)| *callee == name).count();
        if entry.always_inline
            && calls() == identifiers(&asts[file]).filter(|used| *used == name).count()
        {
            return true;
        }
        // Equal text behaves equally unless it involves state or functions that are local to a
        // unit.
        let is_local = |word: &str| {
            word == "static"
                || [file, external.span.file as usize]
                    .iter()
                    .any(|&unit| self.key(unit, word).unit.is_some())
        };
        let mut words = inline
            .lines(sources)
            .flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && c != '_'));
        if inline.lines(sources).ne(external.lines(sources)) || words.any(is_local) {
            self.divergent.insert((file, name));
        }
        false
    }

    /// The location of the entry function's definition: the external function `name`, or else the
    /// only `static` one. `None` if there is neither, and an error if several `static` functions
    /// compete.
    fn find_entry(&self, name: &str) -> Result<Option<Span>, Conflict<'a>> {
        let defined = |unit| {
            let found = self.symbols.iter().find(|(key, _)| **key == SymbolKey { name, unit })?.1;
            found.definition.filter(|definition| found.is_function && definition.alias.is_none())
        };
        let mut internal = (0..self.units.len()).filter_map(|unit| defined(Some(unit)));
        match defined(None)
            .map_or_else(|| (internal.next(), internal.next()), |external| (Some(external), None))
        {
            (Some(first), Some(second)) => Err(Conflict {
                name: first.identifier,
                kind: ConflictKind::Entry,
                first: first.span,
                second: second.span,
            }),
            (only, _) => Ok(only.map(|definition| definition.span)),
        }
    }

    /// The span of the name in the definition of the entry function.
    pub fn entry(&self) -> Span {
        self.entry.expect("`resolve` requires an entry function")
    }

    /// The symbol that an identifier with linkage denotes in a unit. Undeclared identifiers and
    /// those of library models are external. An alias denotes its target.
    pub fn key<'n>(&self, file: usize, name: &'n str) -> SymbolKey<'n>
    where
        'a: 'n,
    {
        let aliases: &FxHashMap<SymbolKey<'n>, SymbolKey<'n>> = &self.aliases;
        let key = self.own_key(file, name);
        aliases.get(&key).copied().unwrap_or(key)
    }

    /// The symbol that a name denotes in a file of assembly. An alias denotes its target.
    pub fn external_key<'n>(&self, name: &'n str) -> SymbolKey<'n>
    where
        'a: 'n,
    {
        let aliases: &FxHashMap<SymbolKey<'n>, SymbolKey<'n>> = &self.aliases;
        let key = SymbolKey { name, unit: None };
        aliases.get(&key).copied().unwrap_or(key)
    }

    /// Whether an identifier of a unit is an alias whose target is known.
    pub fn is_alias(&self, file: usize, name: &str) -> bool {
        self.own_key(file, name) != self.key(file, name)
    }

    fn own_key<'n>(&self, file: usize, name: &'n str) -> SymbolKey<'n>
    where
        'a: 'n,
    {
        let keys: &FxHashMap<(usize, &'n str), SymbolKey<'n>> = &self.keys;
        keys.get(&(file, name)).copied().unwrap_or(SymbolKey { name, unit: None })
    }

    /// The symbol with this identity, if the program declares it.
    pub fn get<'s>(&'s self, key: SymbolKey<'s>) -> Option<&'s Symbol<'a>> {
        let symbols: &IndexMap<SymbolKey<'s>, _, _> = &self.symbols;
        symbols.get(&key)
    }

    /// The symbol with external linkage of this name, if the program declares it.
    pub fn external<'s>(&'s self, name: &'s str) -> Option<&'s Symbol<'a>> {
        self.get(SymbolKey { name, unit: None })
    }

    /// All symbols with external linkage, in a deterministic order.
    pub fn externals(&self) -> impl Iterator<Item = (&'a str, &Symbol<'a>)> {
        self.symbols
            .iter()
            .filter(|(key, _)| key.unit.is_none())
            .map(|(key, symbol)| (key.name, symbol))
    }

    /// Whether the program defines the external symbol of this name.
    pub fn defines(&self, name: &str) -> bool {
        self.external(name).is_some_and(|symbol| symbol.definition.is_some())
    }

    /// The program's definition of what an identifier with linkage denotes in a unit.
    pub fn definition(&self, file: usize, name: &str) -> Option<Definition<'a>> {
        self.get(self.key(file, name))?.definition
    }

    /// Whether an identifier with linkage denotes a function in a unit.
    pub fn is_function(&self, file: usize, name: &str) -> bool {
        self.get(self.key(file, name)).is_some_and(|symbol| symbol.is_function)
    }

    /// The assembler label of an identifier in a unit.
    pub fn label(&self, file: usize, name: &str) -> Option<&'a str> {
        self.units.get(file)?.get(name)?.label
    }

    /// Whether every unit that may refer to an external symbol declares it weak.
    pub fn has_only_weak_references(&self, name: &str) -> bool {
        self.units.iter().zip(&self.used).all(|(unit, used)| {
            !used.contains(name)
                || unit
                    .get(name)
                    .is_some_and(|entry| entry.weak || entry.linkage == Linkage::Internal)
        })
    }

    /// Whether a unit has an inline definition that may differ from the external one that is
    /// called.
    pub fn has_divergent_inline(&self, file: usize, name: &str) -> bool {
        self.divergent.contains(&(file, name))
    }
}

fn identifiers<'a>(ast: &Ast<'a>) -> impl Iterator<Item = &'a str> {
    ast.exprs
        .iter()
        .filter_map(|(expr, _)| if let Expr::Ident(name) = expr { Some(*name) } else { None })
}

impl Definition<'_> {
    /// The lines of the definition's body, without indentation, empty lines and directives, for
    /// comparing two definitions.
    fn lines<'s>(&self, sources: &'s [Source]) -> impl Iterator<Item = &'s str> {
        let (start, end) = self.body.unwrap_or_default();
        let text = &sources[self.span.file as usize].text[start as usize..end as usize];
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
    }
}

impl Conflict<'_> {
    fn error(&self, sources: &[Source], options: &Options) -> LoadError {
        let [first, at] = [self.first, self.second].map(|span| {
            let source = &sources[span.file as usize];
            LineTable::new(&source.text, options.line_markers).location(&source.name, span.start)
        });
        let name = self.name;
        let [one, other] = [self.first, self.second].map(|span| &sources[span.file as usize].name);
        let duplicate = match first == at {
            true => format!("a second definition of '{name}', included by both {one} and {other}"),
            false => format!("a second definition of '{name}', first defined at {first}"),
        };
        let (problem, advice) = match self.kind {
            ConflictKind::Definition => (duplicate, "remove one definition"),
            ConflictKind::Tentative => (duplicate, "declare it 'extern' in all files but one"),
            ConflictKind::Entry => (duplicate, "the entry function must be unique, so rename one"),
            ConflictKind::Linkage => (
                format!("the linkage of '{name}' conflicts with its declaration at {first}"),
                "make both declarations 'static', or neither",
            ),
            ConflictKind::Kind => (
                format!("'{name}' is both a function and an object, defined at {first}"),
                "rename one of them",
            ),
        };
        LoadError::Annotation { at, problem, advice }
    }
}
