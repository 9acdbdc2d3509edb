// SPDX-License-Identifier: Apache-2.0
//! The symbol table of one translation unit: linkage (C17 6.2.2), inline definitions (6.7.4) and
//! tentative definitions (6.9.2).

use cfa::ir::{Linkage, Span};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

use c_syntax::Annotation;
use c_syntax::ast::{Ast, Declarator, Expr, Item, Range, Stmt, Storage, TypeSpec, Unary};

use super::{Conflict, ConflictKind, Definition, Strength};

/// The symbol table of one translation unit: its identifiers with linkage, in the order of their
/// first declarations.
pub(super) type Unit<'a> = IndexMap<&'a str, Entry<'a>, FxBuildHasher>;

/// The combined declarations of an identifier in a translation unit.
pub(super) struct Entry<'a> {
    /// The identifier in its first declaration.
    pub(super) span: Span,
    pub(super) linkage: Linkage,
    pub(super) is_function: bool,
    pub(super) weak: bool,
    pub(super) noreturn: bool,
    pub(super) always_inline: bool,
    /// The assembler name, if it differs from the identifier.
    pub(super) label: Option<&'a str>,
    /// The definition that the unit emits.
    pub(super) definition: Option<Definition<'a>>,
    /// A definition that serves only for inlining.
    pub(super) inline: Option<Definition<'a>>,
}

struct Declaration<'a> {
    span: Span,
    storage: Storage,
    is_function: bool,
    file_scope: bool,
    /// The function body or initialiser.
    body: Option<Range>,
    links: &'a [Annotation],
}

impl Declaration<'_> {
    fn has(&self, link: &Annotation) -> bool {
        self.links.contains(link)
    }

    fn alias(&self) -> Option<Range> {
        self.links.iter().find_map(|link| {
            if let Annotation::Alias(target) = link { Some(*target) } else { None }
        })
    }

    fn label(&self) -> Option<Range> {
        self.links
            .iter()
            .find_map(|link| if let Annotation::Label(label) = link { Some(*label) } else { None })
    }
}

/// Builds the symbol table of the unit with index `file`.
pub(super) fn read<'a>(
    file: u32,
    ast: &Ast<'a>,
    source: &'a str,
) -> Result<Unit<'a>, Conflict<'a>> {
    let pragmas = ast.links.iter().filter_map(|(_, link)| match link {
        Annotation::PragmaWeak(name) => Some(&**name),
        _ => None,
    });
    let weak: FxHashSet<&str> = pragmas.collect();
    let entry = |(name, all): (&'a str, Vec<_>)| {
        Ok((name, combine(name, &all, weak.contains(name), source)?))
    };
    let mut all = declarations(file, ast);
    for (_, link) in &ast.links {
        if let Annotation::PragmaAlias((start, end), links) = link {
            let text = |(start, end): Range| &source[start as usize..end as usize];
            let (span, storage) = (Span { file, start: *start, end: *end }, Storage::Extern);
            let own = Declaration {
                span,
                storage,
                is_function: false,
                file_scope: true,
                body: None,
                links,
            };
            let target = own.alias().and_then(|target| all.get(text(target)));
            let is_function = target.is_some_and(|declarations| declarations[0].is_function);
            all.entry(text((*start, *end))).or_default().push(Declaration { is_function, ..own });
        }
    }
    all.into_iter().map(entry).collect()
}

/// The declarations with linkage by identifier: those at file scope, then those in blocks.
fn declarations<'a, 't>(
    file: u32,
    ast: &'t Ast<'a>,
) -> IndexMap<&'a str, Vec<Declaration<'t>>, FxBuildHasher> {
    let mut found: IndexMap<_, Vec<_>, _> = IndexMap::default();
    let mut types = FunctionTypes { ast, indirections: IndexMap::default() };
    let mut add = |storage, spec, declarator: &Declarator<'a>, body, file_scope| {
        let Some((name, (start, end))) = declarator.name() else { return };
        let indirections = types.of_declarator(types.of_spec(spec), declarator);
        if file_scope {
            types.indirections.extend(indirections.map(|count| (name, count)));
        }
        let is_function = indirections == Some(0);
        if storage != Storage::Typedef
            && (file_scope || declarator.is_function() || storage == Storage::Extern)
        {
            let links = ast.annotations.get(&start).map_or(&[][..], Vec::as_slice);
            let span = Span { file, start, end };
            found.entry(name).or_default().push(Declaration {
                span,
                storage,
                is_function,
                file_scope,
                body,
                links,
            });
        }
    };
    for item in &ast.items {
        match item {
            Item::Function { storage, spec, declarator, range, .. } => {
                let start = declarator.name().map_or(range.0, |(_, name)| name.1);
                add(*storage, spec, declarator, Some((start, range.1)), true);
            }
            Item::Decl(decl) => {
                for (declarator, init, _) in &decl.items {
                    add(
                        decl.storage,
                        &decl.spec,
                        declarator,
                        init.map(|init| ast.expr_range(init)),
                        true,
                    );
                }
            }
        }
    }
    for (stmt, _) in &ast.stmts {
        if let Stmt::Decl(decl) = stmt {
            decl.items.iter().for_each(|(declarator, ..)| {
                add(decl.storage, &decl.spec, declarator, None, false)
            });
        }
    }
    found
}

fn combine<'a>(
    name: &'a str,
    all: &[Declaration<'_>],
    pragma_weak: bool,
    source: &'a str,
) -> Result<Entry<'a>, Conflict<'a>> {
    let conflict = |kind, first, second| Err(Conflict { name, kind, first, second });
    let any = |link: Annotation| all.iter().any(|declaration| declaration.has(&link));
    let at_file_scope = || all.iter().filter(|declaration| declaration.file_scope);
    let is_function = all.iter().any(|declaration| declaration.is_function);
    let tentative = || at_file_scope().filter(|one| !is_function && one.storage != Storage::Extern);

    let internal = at_file_scope().find(|one| one.storage == Storage::Static);
    if let Some(internal) = internal {
        // gcc lets a static function replace an inline definition.
        if all[0].storage != Storage::Static && !any(Annotation::Inline) {
            return conflict(ConflictKind::Linkage, all[0].span, internal.span);
        }
        if let Some(external) = tentative().find(|one| one.storage == Storage::None) {
            return conflict(ConflictKind::Linkage, internal.span, external.span);
        }
    }

    let weak = pragma_weak || any(Annotation::Weak);
    let text = |(start, end): Range| &source[start as usize..end as usize];
    let define = |one: &Declaration<'_>| {
        let strength = match one.body {
            _ if weak => Strength::Weak,
            None if any(Annotation::Common) => Strength::Common,
            _ => Strength::Strong,
        };
        Definition {
            identifier: name,
            span: one.span,
            strength,
            body: one.body,
            alias: one.alias().map(text),
        }
    };
    let explicit: Vec<_> =
        at_file_scope().filter(|one| one.body.is_some() || one.alias().is_some()).collect();
    let plain_inline =
        |one: &Declaration<'_>| one.has(&Annotation::Inline) && one.storage == Storage::None;
    let inline = explicit.first().filter(|first| match any(Annotation::GnuInline) {
        true => {
            let emitted =
                explicit.len() == 1 && (internal.is_some() || at_file_scope().any(plain_inline));
            first.has(&Annotation::Inline) && first.storage == Storage::Extern && !emitted
        }
        false => is_function && explicit.len() == 1 && at_file_scope().all(plain_inline),
    });
    let definition = match explicit[usize::from(inline.is_some())..] {
        [] => tentative().next(),
        [only] => Some(only),
        [first, second, ..] => return conflict(ConflictKind::Definition, first.span, second.span),
    };
    Ok(Entry {
        span: all[0].span,
        linkage: if internal.is_some() { Linkage::Internal } else { Linkage::External },
        is_function,
        weak,
        noreturn: any(Annotation::Noreturn),
        always_inline: any(Annotation::AlwaysInline),
        label: all.iter().find_map(Declaration::label).map(text).filter(|label| *label != name),
        inline: inline.filter(|_| definition.is_none()).map(|one| define(one)),
        definition: definition.map(define),
    })
}

/// Recognises functions that are declared through `typedef` or `typeof`. A type is abstracted to
/// the number of pointer and array derivations above a function type, if it has one.
struct FunctionTypes<'a> {
    ast: &'a Ast<'a>,
    indirections: IndexMap<&'a str, u32, FxBuildHasher>,
}

impl FunctionTypes<'_> {
    fn of_spec(&self, spec: &TypeSpec<'_>) -> Option<u32> {
        match spec.unqualified() {
            TypeSpec::Name(name) => self.indirections.get(*name).copied(),
            TypeSpec::TypeofType(name) => {
                self.of_declarator(self.of_spec(&name.spec), &name.declarator)
            }
            TypeSpec::TypeofValue(value) => self.of_expr(self.ast.expr(*value)),
            _ => None,
        }
    }

    fn of_expr(&self, expr: &Expr<'_>) -> Option<u32> {
        match expr {
            Expr::Ident(name) => self.indirections.get(*name).copied(),
            Expr::Unary(Unary::Deref, inner) | Expr::Index(inner, _) => {
                Some(self.of_expr(self.ast.expr(*inner))?.saturating_sub(1))
            }
            _ => None,
        }
    }

    fn of_declarator(&self, mut base: Option<u32>, mut declarator: &Declarator<'_>) -> Option<u32> {
        loop {
            (base, declarator) = match declarator {
                Declarator::Name(..) | Declarator::Abstract => return base,
                Declarator::Function(inner, ..) => (Some(0), &**inner),
                Declarator::Pointer(inner, ..) | Declarator::Array(inner, _) => {
                    (base.map(|n| n + 1), &**inner)
                }
            };
        }
    }
}
