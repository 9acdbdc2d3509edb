// SPDX-License-Identifier: Apache-2.0
//! The semantic model: which declaration an identifier refers to, and what type a declaration or an
//! expression has.
//!
//! The answers are side tables of the syntax tree. `analyser` fills them in one pass over a unit;
//! everything else reads them through a [`UnitModel`].

use c_syntax::ast::{Ast, Declarator, Expr, ExprRef, Item, Range, StmtRef, Storage};
use c_syntax::error::ParseError;
use cfa::{MachineModel, Options, Source};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::constants::NamedConstant;
use crate::layout::Record;
use crate::promises::Promises;
use crate::spelling::Spelling;
use crate::types::Type;

/// The advice for errors that may stem from the sizes of types.
pub(crate) const CHECK_THE_MODEL: &str =
    "correct it, or choose the program's target with --cc, --target, --32 or --64";

/// The range of the file scope.
pub(crate) const FILE_SCOPE: Range = (0, u32::MAX);

/// Identifies a [`Declaration`] within its unit.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct DeclarationId(pub(crate) u32);

impl DeclarationId {
    /// The position of the declaration in [`UnitModel::declarations`].
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// What an ordinary identifier is declared as.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DeclarationKind {
    /// A typedef name.
    Typedef,
    /// A function.
    Function,
    /// An object other than a parameter.
    Object,
    /// A parameter of a definition or a prototype.
    Parameter,
    /// An enumeration constant, with its value if that is known.
    Enumerator(Option<i128>),
}

/// One declaration of an ordinary identifier.
#[derive(Clone, Debug)]
pub struct Declaration<'a> {
    /// The identifier.
    pub name: &'a str,
    /// The source offset of the identifier; for an enumerator, that of its enumeration.
    pub at: u32,
    /// What the identifier is declared as.
    pub kind: DeclarationKind,
    /// The storage-class specifier.
    pub storage: Storage,
    /// The type, completed by the initialiser and by the other declarations in the unit. That of a
    /// parameter is adjusted (C17 6.7.6.3p7).
    pub ty: Type,
    /// The type as it is written; that of a parameter is not adjusted.
    pub spelling: Spelling,
    /// The source range of the block in which the name is declared. The range is the whole unit at
    /// file scope, and also for a function that is declared in a block, unless the function hides
    /// another declaration.
    pub scope: Range,
    /// The initialiser.
    pub initialiser: Option<ExprRef>,
    /// The preceding declaration at file scope of the same object, function or typedef name.
    pub previous: Option<DeclarationId>,
    /// The position in the unit of the top-level item that contains the declaration.
    pub(crate) item: u32,
}

impl Declaration<'_> {
    /// Whether the name is visible in the rest of the unit.
    pub fn has_file_scope(&self) -> bool {
        self.scope == FILE_SCOPE
    }

    /// Whether the declaration is of a function, or of an object that other declarations may denote
    /// too.
    pub fn has_linkage(&self) -> bool {
        match self.kind {
            DeclarationKind::Function => true,
            DeclarationKind::Object => self.has_file_scope() || self.storage == Storage::Extern,
            DeclarationKind::Typedef
            | DeclarationKind::Parameter
            | DeclarationKind::Enumerator(_) => false,
        }
    }
}

/// What a tag denotes.
#[derive(Clone, Debug)]
pub enum Tag {
    /// A structure or union, by its index in the table of records.
    Record(usize),
    /// An enumeration.
    Enum {
        /// Its integer type.
        ty: Type,
        /// The source offset of its definition.
        defined_at: u32,
    },
    /// An enumeration that is used before its definition, with the offset of its first use.
    ForwardEnum(u32),
}

/// A type with its spelling, such as the type name in a cast.
#[derive(Clone, Debug)]
pub struct WrittenType {
    /// The type.
    pub ty: Type,
    /// Its qualifiers and names.
    pub spelling: Spelling,
}

/// A place in the code at which a type is written, and at which the run-time operands of that type,
/// such as the `n` of `int a[n]`, are evaluated.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum TypeSite {
    /// The specifiers of a declaration in a block.
    Specifiers(StmtRef),
    /// A declarator, or a whole parameter.
    Declarator(DeclarationId),
    /// The type name in an expression.
    TypeName(ExprRef),
}

/// An expression within a type that is evaluated at run time.
#[derive(Clone, Debug)]
pub enum RuntimeOperand {
    /// The length of a [`Type::Vla`].
    Length {
        /// The expression for the number of elements.
        length: ExprRef,
        /// The type of the elements.
        element: Type,
    },
    /// An operand of `typeof` that has a variably modified type (C23 6.7.3.6).
    Typeof(ExprRef),
}

/// An assumption that the semantic analysis has made about an expression that is never executed,
/// such as an operand of `sizeof`.
#[derive(Clone, Copy, Debug)]
pub enum Reliance {
    /// A static assertion whose condition could not be evaluated is assumed to hold.
    StaticAssertion,
    /// The compiler is assumed to behave as the text describes, on a point in which compilers
    /// differ.
    Dialect(&'static str),
}

/// The type of an expression, and the declaration that it names.
pub(crate) struct Typed {
    pub(crate) ty: Type,
    pub(crate) declaration: Option<DeclarationId>,
    /// The width of a bit-field.
    pub(crate) width: Option<u32>,
}

/// The results of the semantic analysis of one unit, stored beside its syntax tree.
#[derive(Default)]
pub(crate) struct Tables<'a> {
    pub(crate) text: &'a str,
    pub(crate) declarations: Vec<Declaration<'a>>,
    /// The declarations by the offsets of their identifiers, without enumerators.
    pub(crate) by_offset: FxHashMap<u32, DeclarationId>,
    pub(crate) file_scope: FxHashMap<&'a str, DeclarationId>,
    pub(crate) file_tags: FxHashMap<&'a str, Tag>,
    /// The tags that have a definition at file scope.
    pub(crate) defined_tags: FxHashSet<&'a str>,
    /// For each expression, the index of its entry in `typed`. Literals have no entry, which saves
    /// memory for large initialisers.
    pub(crate) positions: Vec<u32>,
    pub(crate) typed: Vec<Typed>,
    pub(crate) written_types: FxHashMap<ExprRef, WrittenType>,
    /// The operand that `_Generic` or `__builtin_choose_expr` selects.
    pub(crate) selections: FxHashMap<ExprRef, ExprRef>,
    pub(crate) runtime_operands: FxHashMap<TypeSite, Vec<RuntimeOperand>>,
    /// The requested alignments in bytes; `None` if one is not a constant.
    pub(crate) alignments: FxHashMap<DeclarationId, Option<u64>>,
    pub(crate) read_only_parameters: FxHashMap<DeclarationId, Vec<bool>>,
    /// The promises about calls, by the offset of the declared name.
    pub(crate) promises: FxHashMap<u32, Promises>,
    /// The values of the objects that are declared with `constexpr`.
    pub(crate) constants: FxHashMap<DeclarationId, NamedConstant>,
    /// The uses of enumerators whose type depends on the version of the compiler.
    pub(crate) version_dependent: FxHashSet<ExprRef>,
    pub(crate) reliances: Vec<(Reliance, Range)>,
    pub(crate) unresolved: Vec<ExprRef>,
    pub(crate) has_packed_fields: bool,
    pub(crate) error: Option<ParseError>,
}

/// The models of the translation units of a program, which share one table of records.
pub struct SemanticModel<'a> {
    pub(crate) options: &'a Options,
    pub(crate) records: Vec<Record>,
    pub(crate) units: Vec<Tables<'a>>,
}

impl<'a> SemanticModel<'a> {
    /// A model without units, for the target and the dialect of the options.
    pub fn new(options: &'a Options) -> Self {
        Self { options, records: Vec::new(), units: Vec::new() }
    }

    /// The model of a program of one unit, whose index is 0.
    pub fn of_unit(ast: &Ast<'a>, text: &'a str, options: &'a Options) -> Self {
        let mut model = Self::new(options);
        model.add(ast, text);
        model
    }

    /// Analyses all units of a program, given their `sources` and syntax trees in the same order.
    pub fn of_program(sources: &'a [Source], asts: &[Ast<'a>], options: &'a Options) -> Self {
        let mut model = Self::new(options);
        for (ast, source) in asts.iter().zip(sources) {
            model.add(ast, &source.text);
        }
        model
    }

    /// Analyses the next unit, given its tree and its text. Invalid C does not end the analysis;
    /// see [`UnitModel::error`].
    pub fn add(&mut self, ast: &Ast<'a>, text: &'a str) {
        let tables = crate::analyser::analyse(ast, text, self.options, &mut self.records);
        self.units.push(tables);
    }

    /// The model of the unit with this index. `ast` must be the tree that was added.
    pub fn unit<'m>(&'m self, index: usize, ast: &'m Ast<'m>) -> UnitModel<'m> {
        UnitModel { ast, options: self.options, records: &self.records, tables: &self.units[index] }
    }

    /// The data model.
    pub fn machine(&self) -> MachineModel {
        self.options.machine
    }

    /// The structures and unions, to which [`Type::Record`] refers.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// Whether there is a packed bit-field, whose storage unit may extend beyond its structure.
    pub fn has_packed_fields(&self) -> bool {
        self.units.iter().any(|unit| unit.has_packed_fields)
    }

    /// What a tag denotes at file scope, in each unit that declares it.
    pub fn tags<'m>(&'m self, name: &'m str) -> impl Iterator<Item = &'m Tag> {
        self.units.iter().filter_map(move |unit| unit.file_tags.get(name))
    }

    /// Whether a type is a structure or union that no unit defines.
    pub fn is_opaque(&self, ty: &Type) -> bool {
        let mut all = self.units.iter().flat_map(|unit| &unit.file_tags);
        let own =
            all.find(|(_, tag)| matches!(tag, Tag::Record(index) if *ty == Type::Record(*index)));
        own.is_some_and(|(name, _)| self.units.iter().all(|unit| !unit.defined_tags.contains(name)))
    }

    /// Whether `ty` is a structure or union for which `name` is the tag or a typedef name, at the
    /// file scope of some unit.
    pub fn names_record(&self, name: &str, ty: &Type) -> bool {
        let &Type::Record(index) = ty else { return false };
        self.tags(name).any(|tag| matches!(*tag, Tag::Record(other) if other == index))
            || self.typedefs(name).any(|other| other == ty)
    }

    /// The type of a typedef name at file scope, in each unit that declares it.
    pub fn typedefs<'m>(&'m self, name: &'m str) -> impl Iterator<Item = &'m Type> {
        self.units.iter().filter_map(move |unit| {
            let declaration = &unit.declarations[unit.file_scope.get(name)?.index()];
            (declaration.kind == DeclarationKind::Typedef).then_some(&declaration.ty)
        })
    }
}

/// A view of the semantic analysis of one translation unit, which gives the types of expressions,
/// the declarations of names and the values of constants.
#[derive(Clone, Copy)]
pub struct UnitModel<'a> {
    pub(crate) ast: &'a Ast<'a>,
    pub(crate) options: &'a Options,
    pub(crate) records: &'a [Record],
    pub(crate) tables: &'a Tables<'a>,
}

impl<'a> UnitModel<'a> {
    /// The syntax tree.
    pub fn ast(self) -> &'a Ast<'a> {
        self.ast
    }

    /// The preprocessed text.
    pub fn text(self) -> &'a str {
        self.tables.text
    }

    /// The options of the program.
    pub fn options(self) -> &'a Options {
        self.options
    }

    /// The data model.
    pub fn machine(self) -> MachineModel {
        self.options.machine
    }

    /// The structures and unions, to which [`Type::Record`] refers.
    pub fn records(self) -> &'a [Record] {
        self.records
    }

    /// The first violated constraint of C.
    pub fn error(self) -> Option<&'a ParseError> {
        self.tables.error.as_ref()
    }

    /// All declarations: first those outside function bodies, then those within them.
    pub fn declarations(self) -> impl Iterator<Item = (DeclarationId, &'a Declaration<'a>)> {
        (0..).map(DeclarationId).zip(&self.tables.declarations)
    }

    /// The declaration that `id` stands for.
    pub fn declaration(self, id: DeclarationId) -> &'a Declaration<'a> {
        &self.tables.declarations[id.index()]
    }

    /// The declaration that a declarator makes; `None` if it has no name.
    pub fn declared_by(self, declarator: &Declarator<'_>) -> Option<DeclarationId> {
        self.tables.by_offset.get(&declarator.name()?.1.0).copied()
    }

    /// The declaration that an expression refers to, if it is a declared identifier. A function
    /// body sees the last declaration at file scope, even if that comes later.
    pub fn resolve(self, at: ExprRef) -> Option<DeclarationId> {
        self.typed(at)?.declaration
    }

    /// Like [`UnitModel::resolve`], but returns the declaration itself.
    pub fn referent(self, at: ExprRef) -> Option<&'a Declaration<'a>> {
        Some(self.declaration(self.resolve(at)?))
    }

    /// The last declaration of a name at file scope.
    pub fn at_file_scope(self, name: &str) -> Option<DeclarationId> {
        self.tables.file_scope.get(name).copied()
    }

    /// The last declaration of a name outside all functions, if it is of this kind. Unlike
    /// [`UnitModel::at_file_scope`], it omits the functions that only a block declares.
    pub fn top_level(self, name: &str, kind: DeclarationKind) -> Option<&'a Declaration<'a>> {
        let is_top_level = |&id: &DeclarationId| {
            let declares = |declarator| self.declared_by(declarator) == Some(id);
            match &self.ast.items[self.declaration(id).item as usize] {
                Item::Decl(decl) => decl.items.iter().any(|(declarator, ..)| declares(declarator)),
                Item::Function { declarator, .. } => declares(declarator),
            }
        };
        let mut all = self.history(self.at_file_scope(name)?).filter(is_top_level);
        all.find_map(|id| Some(self.declaration(id)).filter(|it| it.kind == kind))
    }

    /// Whether the unit defines a structure, union or enumeration with this tag at file scope.
    pub fn defines_tag(self, tag: &str) -> bool {
        self.tables.defined_tags.contains(tag)
    }

    /// The declarations of parameters and in blocks that are visible at an offset: those of the
    /// innermost block first, and those of one block by name.
    pub fn locals_at(self, offset: u32) -> Vec<DeclarationId> {
        let mut found = Vec::new();
        for (id, declaration) in self.declarations() {
            if !declaration.has_file_scope()
                && (declaration.at..declaration.scope.1).contains(&offset)
            {
                found.push(id);
            }
        }
        found.sort_by_key(|&id| {
            let Declaration { scope, name, .. } = *self.declaration(id);
            (std::cmp::Reverse(scope.0), name)
        });
        let mut names = FxHashSet::default();
        found.retain(|&id| names.insert(self.declaration(id).name));
        found
    }

    /// The alignment in bytes that `aligned` or `_Alignas` requests for an object.
    pub fn requested_alignment(self, id: DeclarationId) -> Option<u64> {
        self.tables.alignments.get(&id).copied().flatten()
    }

    /// For each parameter of the function `id`, whether it points to `const`, according to the
    /// latest declaration up to `id` that has such a parameter. Empty if no declaration has one.
    pub fn read_only_parameters(self, id: DeclarationId) -> &'a [bool] {
        let mut all = self.history(id);
        all.find_map(|id| self.tables.read_only_parameters.get(&id)).map_or(&[], Vec::as_slice)
    }

    /// A declaration and those that it repeats, from the last to the first.
    pub fn history(self, id: DeclarationId) -> impl Iterator<Item = DeclarationId> {
        std::iter::successors(Some(id), move |&id| self.declaration(id).previous)
    }

    /// The expressions within the types at `site`, such as lengths of variable-length arrays, that
    /// must be evaluated in this order when execution reaches the site.
    pub fn runtime_operands(self, site: TypeSite) -> &'a [RuntimeOperand] {
        self.tables.runtime_operands.get(&site).map_or(&[], Vec::as_slice)
    }

    /// The type name in a cast, a compound literal, `sizeof`, `_Alignof`, `offsetof` or a query.
    pub fn written_type(self, at: ExprRef) -> Option<&'a WrittenType> {
        self.tables.written_types.get(&at)
    }

    /// The operand that `_Generic` selects; `None` if that is unknown, and for other expressions.
    pub fn selected(self, at: ExprRef) -> Option<ExprRef> {
        let Expr::Generic(..) = self.ast.expr(at) else { return None };
        self.tables.selections.get(&at).copied()
    }

    /// The operand that `_Generic` and `__builtin_choose_expr` select, through all levels. Any other
    /// expression is returned as it is.
    pub fn chosen(self, mut at: ExprRef) -> ExprRef {
        while let Some(&operand) = self.tables.selections.get(&at) {
            at = operand;
        }
        at
    }

    /// The width of the member that an expression selects, if it is a bit-field.
    pub fn bit_width(self, at: ExprRef) -> Option<u32> {
        self.typed(at)?.width
    }

    /// Whether `at` is an enumerator whose type depends on the version of the compiler, and that
    /// version is not known.
    pub fn depends_on_version(self, at: ExprRef) -> bool {
        self.tables.version_dependent.contains(&at)
    }

    /// The assumptions that the analysis has made in computing types and constants, each with its
    /// source range.
    pub fn reliances(self) -> &'a [(Reliance, Range)] {
        &self.tables.reliances
    }

    /// The identifiers without a declaration in operands that are not evaluated, other than callees.
    pub fn unresolved(self) -> &'a [ExprRef] {
        &self.tables.unresolved
    }

    pub(crate) fn typed(self, at: ExprRef) -> Option<&'a Typed> {
        self.tables.typed.get(self.tables.positions[at.0 as usize] as usize)
    }
}
