// SPDX-License-Identifier: Apache-2.0
//! The string literals that may flow to a format argument.
//!
//! ```c
//! void warn(const char *format, ...) { /* .. */ vfprintf(stderr, format, rest); }
//! int main(void) { warn("no input"); warn("bad name %s", name); }
//! ```
//!
//! Here the format of `vfprintf` may be one of two literals. The analysis is flow-insensitive and
//! field-based (compare Heintze and Tardieu, *Ultra-fast Aliasing Analysis using CLA*, 2001), and does
//! not tell a pointer from what it points to. It may miss a literal: `c-libc` tests at run time
//! which one a format is, and has a case for all others.

mod functions;

use std::cell::{OnceCell, RefCell};

use c_sema::symbols::{SymbolKey, Symbols};
use c_sema::types::Type;
use c_sema::{DeclarationId, SemanticModel, UnitModel};
use c_spec::Fact;
use c_syntax::ast::{Ast, Binary, Expr, ExprRef, Item, Stmt, Storage, Unary};
use cfa::{IntTy, plain_name};
use rustc_hash::{FxHashMap, FxHashSet};

pub(crate) use functions::{TRANSLATING, format_of, message_arguments};

/// The most literals that are collected for one format.
const MAX_LITERALS: usize = 1024;

/// A string literal of the program.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Literal {
    /// The translation unit. Equal literals of different units are different objects.
    pub file: usize,
    /// The characters of the literal, without the terminator.
    pub units: Vec<i128>,
    /// The type of the characters.
    pub character: IntTy,
    /// Whether the format is an array that holds a copy of the literal.
    pub is_copied: bool,
}

/// The string literals that a format argument may denote, according to the flow analysis.
#[derive(Clone, Default)]
pub struct PossibleFormats {
    /// The literals that may flow to the format argument.
    pub literals: Vec<Literal>,
    /// Whether the format is certainly one of the `literals`, or a translation of one.
    pub is_complete: bool,
    /// The arguments of `gettext` and its relatives through which literals flow to the format.
    pub messages: Vec<Site>,
}

impl PossibleFormats {
    /// Whether no further literal is collected, although there may be some.
    pub(crate) fn is_full(&self) -> bool {
        self.literals.len() == MAX_LITERALS && !self.is_complete
    }
}

/// An expression of a translation unit.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Site {
    file: usize,
    expr: ExprRef,
}

/// A node of the flow analysis for format strings: a variable, member, argument or result that may
/// hold a string, or an array or structure of strings.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Holder<'a> {
    Global(SymbolKey<'a>),
    Local(usize, DeclarationId),
    /// The members of this name in all structures.
    Member(&'a str),
    Argument(SymbolKey<'a>, usize),
    /// An argument of any call of a variadic function through a pointer.
    IndirectArgument(usize),
    Result(SymbolKey<'a>),
}

/// Where a holder gets a value from.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Origin<'a> {
    Value(Site),
    /// A copy, as by `strcpy`, of the string to which an expression points.
    Copy(Site),
    Holder(Holder<'a>),
}

type Origins<'a> = FxHashMap<Holder<'a>, Vec<Origin<'a>>>;

/// The analysis of which string literals may flow to the format arguments of a program. It costs
/// nothing until a format is not a literal.
pub struct FormatFlow<'a> {
    units: Vec<UnitModel<'a>>,
    symbols: &'a Symbols<'a>,
    origins: OnceCell<Origins<'a>>,
    /// The cached set of the `gettext` messages for which [`Self::is_indirect_format`] holds.
    indirect_formats: OnceCell<FxHashSet<Site>>,
    /// The cached results of [`Self::possible_formats`].
    possible_formats: RefCell<FxHashMap<Site, PossibleFormats>>,
    /// The cached result of [`Self::has_messages`].
    has_messages: OnceCell<bool>,
    /// The cached results of [`Self::is_array_of_characters`].
    arrays: RefCell<FxHashMap<Site, bool>>,
}

impl<'a> FormatFlow<'a> {
    /// Prepares the analysis of the translation units of a program, without that of the models.
    pub fn new(
        asts: &'a [Ast<'a>],
        symbols: &'a Symbols<'a>,
        model: &'a SemanticModel<'a>,
    ) -> Self {
        let units = asts.iter().enumerate().map(|(file, ast)| model.unit(file, ast)).collect();
        Self {
            units,
            symbols,
            origins: OnceCell::new(),
            indirect_formats: OnceCell::new(),
            possible_formats: RefCell::default(),
            has_messages: OnceCell::new(),
            arrays: RefCell::default(),
        }
    }

    /// The string literals that may flow to the expression `format` in the translation unit `file`.
    pub fn possible_formats(&self, file: usize, format: ExprRef) -> PossibleFormats {
        // Once no further literal is collected, the search can only find messages.
        let search = || self.search(file, format, |found| found.is_full() && !self.has_messages());
        let mut known = self.possible_formats.borrow_mut();
        known.entry(Site { file, expr: format }).or_insert_with(search).clone()
    }

    /// Like [`Self::possible_formats`], but only if the result is complete. That is found out without
    /// a search through the whole program.
    pub fn all_formats(&self, file: usize, format: ExprRef) -> Option<PossibleFormats> {
        Some(self.search(file, format, |found| !found.is_complete))
            .filter(|found| found.is_complete)
    }

    /// Whether the program calls `gettext` or one of its relatives.
    fn has_messages(&self) -> bool {
        *self.has_messages.get_or_init(|| {
            let mut calls = self.units.iter().flat_map(|unit| unit.ast().calls_by_name());
            calls.any(|(name, _)| message_arguments(name).is_some())
        })
    }

    /// Searches backwards from `format`, until all is found or the result `suffices`.
    fn search(
        &self,
        file: usize,
        format: ExprRef,
        suffices: impl Fn(&PossibleFormats) -> bool,
    ) -> PossibleFormats {
        if file >= self.units.len() {
            return PossibleFormats::default();
        }
        let mut search = Search {
            flow: self,
            known: FxHashSet::default(),
            found: PossibleFormats { is_complete: true, ..PossibleFormats::default() },
            todo: vec![(Origin::Value(Site { file, expr: format }), false)],
        };
        let mut seen = FxHashSet::default();
        while !suffices(&search.found)
            && let Some((origin, is_copied)) = search.todo.pop()
        {
            if !seen.insert((origin, is_copied)) {
                continue;
            }
            match origin {
                Origin::Value(site) => search.expression(site, is_copied),
                Origin::Copy(site) => search.expression(site, true),
                Origin::Holder(holder) => {
                    search.found.is_complete = false;
                    let all = self.origins.get_or_init(|| self.collect_origins());
                    let origins = all.get(&holder).into_iter().flatten().rev();
                    search.todo.extend(origins.map(|&origin| (origin, is_copied)));
                }
            }
        }
        search.found
    }

    /// Whether the translation of `message` by `gettext` may flow to a format argument that may
    /// also be something else.
    pub fn is_indirect_format(&self, file: usize, message: ExprRef) -> bool {
        let all = self.indirect_formats.get_or_init(|| {
            let mut messages = FxHashSet::default();
            for (file, unit) in self.units.iter().enumerate() {
                for (name, args) in unit.ast().calls_by_name() {
                    let Some(&format) = format_of(name).and_then(|at| args.get(at)) else {
                        continue;
                    };
                    let formats = self.possible_formats(file, format);
                    if !formats.is_complete || formats.literals.len() > 1 {
                        messages.extend(formats.messages);
                    }
                }
            }
            messages
        });
        all.contains(&Site { file, expr: message })
    }

    /// The origins of all holders, from initialisers, assignments, calls and returns.
    fn collect_origins(&self) -> Origins<'a> {
        let mut origins = Origins::default();
        for (file, unit) in self.units.iter().enumerate() {
            let mut add = |holder, origin| origins.entry(holder).or_default().push(origin);
            for (id, declaration) in unit.declarations() {
                if let Some(expr) = declaration.initialiser {
                    add(self.variable(file, id), Origin::Value(Site { file, expr }));
                }
            }
            for (expr, _) in &unit.ast().exprs {
                match *expr {
                    Expr::Assign(None, target, expr) => {
                        if let Some(holder) = self.holder(file, target) {
                            add(holder, Origin::Value(Site { file, expr }));
                        }
                    }
                    Expr::Call(callee, ref args) => self.call(file, callee, args, &mut add),
                    _ => {}
                }
            }
            self.definitions(file, &mut add);
        }
        origins
    }

    /// Adds the flows from the arguments of a call.
    fn call(
        &self,
        file: usize,
        callee: ExprRef,
        args: &[ExprRef],
        add: &mut impl FnMut(Holder<'a>, Origin<'a>),
    ) {
        let values = args.iter().map(|&expr| Origin::Value(Site { file, expr })).enumerate();
        let Some(name) = self.called_name(file, callee) else {
            if is_variadic(&self.units[file].type_of(callee)) {
                values.for_each(|(at, value)| add(Holder::IndirectArgument(at), value));
            }
            return;
        };
        if Fact::CopiesText.holds_for(plain_name(name))
            && let &[target, expr, ..] = args
            && let Some(holder) = self.holder(file, target)
        {
            add(holder, Origin::Copy(Site { file, expr }));
        }
        let function = self.symbols.key(file, name);
        values.for_each(|(at, value)| add(Holder::Argument(function, at), value));
    }

    /// Adds the flows to the parameters and the results of the functions that a unit defines.
    fn definitions(&self, file: usize, add: &mut impl FnMut(Holder<'a>, Origin<'a>)) {
        let (unit, mut starts) = (self.units[file], Vec::new());
        for item in &unit.ast().items {
            let Item::Function { declarator, range, .. } = item else { continue };
            let Some(id) = unit.declared_by(declarator) else { continue };
            let function = self.symbols.key(file, unit.declaration(id).name);
            starts.push((range.0, function));
            for (at, param) in declarator.params().unwrap_or_default().iter().enumerate() {
                let Some(param) = unit.declared_by(&param.declarator) else { continue };
                let param = Holder::Local(file, param);
                add(param, Origin::Holder(Holder::Argument(function, at)));
                if is_variadic(&unit.declaration(id).ty) {
                    add(param, Origin::Holder(Holder::IndirectArgument(at)));
                }
            }
        }
        starts.sort_by_key(|&(start, _)| start);
        for (stmt, range) in &unit.ast().stmts {
            let &Stmt::Return(Some(expr)) = stmt else { continue };
            let earlier = &starts[..starts.partition_point(|&(start, _)| start <= range.0)];
            if let Some(&(_, function)) = earlier.last() {
                add(Holder::Result(function), Origin::Value(Site { file, expr }));
            }
        }
    }

    fn is_array_of_characters(&self, site: Site) -> bool {
        *self.arrays.borrow_mut().entry(site).or_insert_with(|| {
            let ty = self.units[site.file].type_of(site.expr);
            matches!(ty, Type::Array(element, _) if matches!(*element, Type::Int(_)))
        })
    }

    /// The name of the function that a call names directly.
    fn called_name(&self, file: usize, callee: ExprRef) -> Option<&'a str> {
        let unit = self.units[file];
        let &Expr::Ident(name) = unit.ast().expr(callee) else { return None };
        let is_function =
            unit.referent(callee).is_none_or(|declared| matches!(declared.ty, Type::Function(_)));
        is_function.then_some(name)
    }

    fn variable(&self, file: usize, id: DeclarationId) -> Holder<'a> {
        let declaration = self.units[file].declaration(id);
        if declaration.has_linkage() {
            Holder::Global(self.symbols.key(file, declaration.name))
        } else {
            Holder::Local(file, id)
        }
    }

    /// The variable or member that a write through the expression `at` is attributed to.
    /// Subscripts, casts, `*` and `&` are ignored, so `*p` and `p[i]` both yield `p`.
    fn holder(&self, file: usize, mut at: ExprRef) -> Option<Holder<'a>> {
        let unit = self.units[file];
        loop {
            at = match *unit.ast().expr(at) {
                Expr::Ident(_) => return Some(self.variable(file, unit.resolve(at)?)),
                Expr::Member { field, .. } => return Some(Holder::Member(field)),
                Expr::Index(inner, _)
                | Expr::Unary(Unary::Deref | Unary::AddrOf, inner)
                | Expr::Cast(_, inner) => inner,
                _ => return None,
            };
        }
    }

    /// The string literal that initialises the array `id`, if the array is constant, has static
    /// storage duration and has room for the terminator.
    fn constant_array(&self, file: usize, id: DeclarationId) -> Option<Literal> {
        let declaration = self.units[file].declaration(id);
        let Type::Array(_, Some(length)) = declaration.ty else { return None };
        let literal = self.literal(Site { file, expr: declaration.initialiser? }, true)?;
        let qualifiers = declaration.spelling.qualifiers();
        let is_static = declaration.has_file_scope() || declaration.storage == Storage::Static;
        let symbol = self.symbols.definition(file, declaration.name);
        let is_overridden = declaration.has_linkage()
            && symbol.is_some_and(|definition| definition.span.file as usize != file);
        let is_terminated = length > literal.units.len() as u64;
        let is_constant = qualifiers.constant
            && !qualifiers.volatile
            && self.units[file].address_space(declaration) == c_sema::AddressSpace::Data;
        (is_constant && is_static && is_terminated && !is_overridden).then_some(literal)
    }

    fn literal(&self, Site { file, expr }: Site, is_copied: bool) -> Option<Literal> {
        let unit = self.units[file];
        let Expr::Str(text) = unit.ast().expr(expr) else { return None };
        let (units, character) = c_sema::literals::string_of(text, unit.options())?;
        Some(Literal { file, units, character, is_copied })
    }
}

/// Whether a function, or the target of a pointer, takes variable arguments.
fn is_variadic(ty: &Type) -> bool {
    match ty {
        Type::Function(function) => function.variadic,
        Type::Pointer(target) => is_variadic(target),
        _ => false,
    }
}

/// A backward search from one format.
struct Search<'f, 'a> {
    flow: &'f FormatFlow<'a>,
    found: PossibleFormats,
    /// The literals of `found`.
    known: FxHashSet<Literal>,
    /// The origins to visit, each with whether its characters are copied on the way to the format.
    todo: Vec<(Origin<'a>, bool)>,
}

impl<'a> Search<'_, 'a> {
    fn expression(&mut self, Site { file, expr }: Site, mut is_copied: bool) {
        let (flow, unit) = (self.flow, self.flow.units[file]);
        let expr = unit.chosen(expr);
        let value = |expr| Origin::Value(Site { file, expr });
        let mut origins = Vec::new();
        if let Expr::Ident(_) | Expr::Member { .. } | Expr::Index(..) = unit.ast().expr(expr) {
            is_copied = is_copied || flow.is_array_of_characters(Site { file, expr });
        }
        match *unit.ast().expr(expr) {
            Expr::Str(_) => self.add(flow.literal(Site { file, expr }, is_copied)),
            Expr::Cast(_, inner) => origins.push(value(inner)),
            Expr::Cond(cond, yes, no) => origins.extend([yes.unwrap_or(cond), no].map(value)),
            Expr::Comma(ref parts) => origins.extend(parts.last().copied().map(value)),
            Expr::Ident(_) => match unit.resolve(expr) {
                Some(id) => match flow.constant_array(file, id) {
                    Some(literal) => self.add(Some(literal)),
                    None => origins.push(Origin::Holder(flow.variable(file, id))),
                },
                None => self.found.is_complete = false,
            },
            Expr::Member { object, field, .. } => {
                origins.extend([Origin::Holder(Holder::Member(field)), value(object)]);
            }
            Expr::Call(callee, ref args) => origins = self.result(file, callee, args),
            Expr::Init(ref items) => {
                self.found.is_complete = false;
                origins.extend(items.iter().map(|item| value(item.value)));
            }
            Expr::Index(inner, _)
            | Expr::Unary(Unary::Deref | Unary::AddrOf, inner)
            | Expr::Binary(Binary::Add | Binary::Sub, inner, _)
            | Expr::Update { target: inner, .. }
            | Expr::Assign(None, _, inner)
            | Expr::Compound(_, inner) => {
                self.found.is_complete = false;
                origins.push(value(inner));
            }
            _ => self.found.is_complete = false,
        }
        self.todo.extend(origins.into_iter().rev().map(|origin| (origin, is_copied)));
    }

    /// The origins of the result of a call.
    fn result(&mut self, file: usize, callee: ExprRef, args: &[ExprRef]) -> Vec<Origin<'a>> {
        let Some(name) = self.flow.called_name(file, callee) else {
            self.found.is_complete = false;
            return Vec::new();
        };
        if self.flow.symbols.definition(file, name).is_none()
            && let Some(messages) =
                message_arguments(name).and_then(|positions| args.get(positions))
        {
            let sites = messages.iter().map(|&expr| Site { file, expr });
            self.found.messages.extend(sites.clone());
            return sites.map(Origin::Value).collect();
        }
        vec![Origin::Holder(Holder::Result(self.flow.symbols.key(file, name)))]
    }

    /// Adds a literal to the possible formats. `None`, for unknown characters, or too many literals
    /// mark the result as incomplete.
    fn add(&mut self, literal: Option<Literal>) {
        match literal {
            Some(literal) if self.known.contains(&literal) => {}
            Some(literal) if self.found.literals.len() < MAX_LITERALS => {
                self.known.insert(literal.clone());
                self.found.literals.push(literal);
            }
            _ => self.found.is_complete = false,
        }
    }
}
