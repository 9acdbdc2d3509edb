// SPDX-License-Identifier: Apache-2.0
//! The arena-allocated abstract syntax tree of a translation unit. Parentheses are dropped, numeric
//! literals are unsigned, else-if chains and comma lists are flattened, and identifiers borrow from
//! the source.

#![expect(missing_docs, reason = "the names are those of the C grammar")]

pub use cfa::types::Qualifiers;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::annotations::{Annotation, Hook};
use crate::attributes::LayoutAttribute;
use crate::contracts::{Clause, Contract};
use crate::error::ParseError;
use crate::promises::{Count, Promise};

/// Index of an expression in [`Ast::exprs`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ExprRef(pub u32);

/// Index of a statement in [`Ast::stmts`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct StmtRef(pub u32);

/// A half-open range of byte offsets in the source.
pub type Range = (u32, u32);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unary {
    Plus,
    Neg,
    BitNot,
    Not,
    Deref,
    AddrOf,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Binary {
    Add,
    Sub,
    Mul,
    Div,
    Rem,
    Shl,
    Shr,
    BitAnd,
    BitOr,
    BitXor,
    Lt,
    Le,
    Gt,
    Ge,
    Eq,
    Ne,
    And,
    Or,
}

impl Binary {
    pub fn is_comparison(self) -> bool {
        matches!(self, Self::Lt | Self::Le | Self::Gt | Self::Ge | Self::Eq | Self::Ne)
    }
}

#[derive(Clone, Debug)]
pub enum Expr<'a> {
    /// A numeric literal, without a sign.
    Number(&'a str),
    Char(&'a str),
    Str(&'a str),
    Ident(&'a str),
    Unary(Unary, ExprRef),
    /// `++` or `--`.
    Update {
        increment: bool,
        prefix: bool,
        target: ExprRef,
    },
    Binary(Binary, ExprRef, ExprRef),
    Assign(Option<Binary>, ExprRef, ExprRef),
    /// `c ? a : b`; without `a` it is GNU's `c ?: b`.
    Cond(ExprRef, Option<ExprRef>, ExprRef),
    Comma(Vec<ExprRef>),
    Call(ExprRef, Vec<ExprRef>),
    Cast(Box<TypeName<'a>>, ExprRef),
    SizeofValue(ExprRef),
    SizeofType(Box<TypeName<'a>>),
    AlignofType(Box<TypeName<'a>>),
    AlignofValue(ExprRef),
    /// `_Countof`, `_Maxof` or `_Minof`, applied to a type or to the type of an expression.
    Query(Query, Box<TypeSpec<'a>>),
    /// `_Generic`; the association `default` has no type.
    Generic(ExprRef, Vec<(Option<TypeName<'a>>, ExprRef)>),
    Index(ExprRef, ExprRef),
    /// `offsetof(T, a.b[1])`: the type and the designator of the member.
    Offsetof(Box<TypeName<'a>>, Vec<Designator<'a>>),
    Member {
        object: ExprRef,
        field: &'a str,
        arrow: bool,
    },
    /// `&&label`.
    LabelAddress(LabelName<'a>),
    /// A GNU statement expression.
    Block(Vec<StmtRef>),
    /// An initialiser in braces.
    Init(Vec<InitItem<'a>>),
    /// A compound literal `(T){..}`, with its type and initialiser.
    Compound(Box<TypeName<'a>>, ExprRef),
    Assembly(Box<Assembly<'a>>),
    Other(&'static str),
}

/// `_Countof`, `_Maxof` or `_Minof`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Query {
    Count,
    Max,
    Min,
}

/// A GNU inline assembly statement. Operands are paired with their constraints, and the template
/// refers to them by number. The labels of an `asm goto` are not kept.
#[derive(Clone, Debug)]
pub struct Assembly<'a> {
    pub template: String,
    pub outputs: Vec<(&'a str, ExprRef)>,
    pub inputs: Vec<(&'a str, ExprRef)>,
    pub clobbers_memory: bool,
    /// Whether the statement is an `asm goto`.
    pub has_labels: bool,
}

/// An item of an initialiser list, with its designators.
#[derive(Clone, Debug)]
pub struct InitItem<'a> {
    pub path: Vec<Designator<'a>>,
    pub value: ExprRef,
}

#[derive(Clone, Copy, Debug)]
pub enum Designator<'a> {
    Field(&'a str),
    /// `[a]`, or GNU's `[a ... b]`.
    Index(ExprRef, Option<ExprRef>),
}

/// The alignment that `aligned` or `_Alignas` requests.
#[derive(Clone, Copy, Debug)]
pub enum Alignment {
    Bytes(u64),
    Operand(ExprRef),
}

/// A type name as in a cast.
#[derive(Clone, Debug)]
pub struct TypeName<'a> {
    pub spec: TypeSpec<'a>,
    pub declarator: Declarator<'a>,
    pub range: Range,
}

#[derive(Clone, Debug)]
pub enum TypeSpec<'a> {
    /// Keywords such as `unsigned long`, in source order.
    Words(Vec<&'a str>),
    /// A typedef name or a builtin type name.
    Name(&'a str),
    Record {
        /// The offset of the keyword, which identifies the specifier.
        at: u32,
        union: bool,
        tag: Option<&'a str>,
        fields: Option<Vec<Field<'a>>>,
        /// The limit of `#pragma pack` in bytes, if any.
        pack: Option<u64>,
        /// Whether the record has the attribute `packed`.
        packed: bool,
        /// The minimum alignment of the record, as set by an attribute.
        align: Option<Alignment>,
    },
    /// A type with qualifiers, such as `const`, `volatile` or `_Atomic`.
    Qualified(Box<TypeSpec<'a>>, Qualifiers),
    /// `typeof_unqual`.
    Unqualified(Box<TypeSpec<'a>>),
    /// A type with a width or alignment attribute.
    Attributed(Box<TypeSpec<'a>>, LayoutAttribute),
    Enum {
        /// The offset of the keyword, which identifies the specifier.
        at: u32,
        tag: Option<&'a str>,
        items: Option<Vec<(&'a str, Option<ExprRef>)>>,
        /// The fixed underlying type.
        underlying: Option<Box<TypeSpec<'a>>>,
        attribute: LayoutAttribute,
    },
    /// `_BitInt(width)`.
    BitInt { signed: bool, width: ExprRef },
    /// `typeof` of an expression, which is not evaluated.
    TypeofValue(ExprRef),
    /// `typeof` of a type.
    TypeofType(Box<TypeName<'a>>),
    /// A static assertion with its offset. It is a whole declaration or field, without declarators.
    StaticAssertion(ExprRef, u32),
    /// A type of unknown size or layout.
    Unknown(&'static str),
}

impl TypeSpec<'_> {
    pub fn unqualified(&self) -> &Self {
        if let TypeSpec::Qualified(spec, _) = self { spec.unqualified() } else { self }
    }
}

#[derive(Clone, Debug)]
pub struct Field<'a> {
    pub spec: TypeSpec<'a>,
    /// The declarators, each with its width if it is a bit-field. The list is empty for an
    /// anonymous structure or union.
    pub declarators: Vec<(Declarator<'a>, Option<ExprRef>)>,
    /// The layout attributes of each declarator; a single entry if there is no declarator.
    pub attributes: Vec<LayoutAttribute>,
    /// The operands of `_Alignas`; a type `T` appears as `_Alignof(T)`.
    pub alignas: Vec<ExprRef>,
    /// Whether the field has no unsupported layout attribute. If it has one, the layout of the
    /// record is unknown.
    pub plain: bool,
}

#[derive(Clone, Debug)]
pub enum Declarator<'a> {
    Name(&'a str, Range),
    Abstract,
    Pointer(Box<Declarator<'a>>, Qualifiers),
    Array(Box<Declarator<'a>>, Option<ExprRef>),
    Function(Box<Declarator<'a>>, Vec<Param<'a>>, bool),
}

impl<'a> Declarator<'a> {
    /// The declared name.
    pub fn name(&self) -> Option<(&'a str, Range)> {
        match self {
            Declarator::Name(name, range) => Some((name, *range)),
            Declarator::Abstract => None,
            Declarator::Pointer(inner, _)
            | Declarator::Array(inner, _)
            | Declarator::Function(inner, ..) => inner.name(),
        }
    }

    /// The declared name, for renaming it.
    pub fn name_mut(&mut self) -> Option<(&mut &'a str, Range)> {
        match self {
            Declarator::Name(name, range) => Some((name, *range)),
            Declarator::Abstract => None,
            Declarator::Pointer(inner, _)
            | Declarator::Array(inner, _)
            | Declarator::Function(inner, ..) => inner.name_mut(),
        }
    }

    /// The parameters of the declared function.
    pub fn params(&self) -> Option<&[Param<'a>]> {
        match self {
            Declarator::Function(inner, params, _) => match inner.as_ref() {
                Declarator::Name(..) => Some(params),
                inner => inner.params(),
            },
            Declarator::Pointer(inner, _) | Declarator::Array(inner, _) => inner.params(),
            Declarator::Name(..) | Declarator::Abstract => None,
        }
    }

    /// Whether this declares a function, as opposed to a function pointer or an array.
    pub fn is_function(&self) -> bool {
        match self {
            Declarator::Name(..) | Declarator::Abstract => false,
            Declarator::Function(inner, ..) if matches!(**inner, Declarator::Name(..)) => true,
            Declarator::Pointer(inner, _)
            | Declarator::Array(inner, _)
            | Declarator::Function(inner, ..) => inner.is_function(),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Param<'a> {
    /// The offset of the declaration, which identifies it.
    pub at: u32,
    pub spec: TypeSpec<'a>,
    pub declarator: Declarator<'a>,
}

impl Param<'_> {
    /// A key that sorts parameters in the order in which they come into scope. In
    /// `f(a, b, n) int n, a[][n];` that is `n`, `a`, and last `b`, which has no declaration.
    pub fn order(&self) -> (bool, u32) {
        let name = self.declarator.name().map(|(_, (start, _))| start);
        (name == Some(self.at), name.unwrap_or(self.at))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Storage {
    None,
    Static,
    Extern,
    Typedef,
}

#[derive(Clone, Debug)]
pub struct Decl<'a> {
    pub storage: Storage,
    pub spec: TypeSpec<'a>,
    /// The declarators, each with its initialiser, if any, and its source range.
    pub items: Vec<(Declarator<'a>, Option<ExprRef>, Range)>,
}

/// The constant of a case label, or both bounds of a case range `a ... b`.
pub type CaseLabel = (ExprRef, Option<ExprRef>);

/// A label and the offset of the block that it is local to; 0 for function scope.
pub type LabelName<'a> = (&'a str, u32);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Jump {
    Break,
    Continue,
}

/// What is known about a function body that cannot be parsed.
#[derive(Clone, Debug)]
pub struct Unparsed {
    pub error: ParseError,
    /// Each word of the body as an identifier, so that whatever the body may refer to is linked.
    pub words: Vec<ExprRef>,
}

#[derive(Clone, Debug)]
pub enum Stmt<'a> {
    Empty,
    Expr(ExprRef),
    Decl(Box<Decl<'a>>),
    Block(Vec<StmtRef>),
    /// The arms of an else-if chain and the last `else`.
    If(Vec<(ExprRef, StmtRef)>, Option<StmtRef>),
    While(ExprRef, StmtRef),
    DoWhile(StmtRef, ExprRef),
    For {
        init: Option<StmtRef>,
        cond: Option<ExprRef>,
        step: Option<ExprRef>,
        body: StmtRef,
    },
    Switch(ExprRef, StmtRef),
    /// `case k:` or `default:` with the statements up to the next label.
    Case(Option<CaseLabel>, Vec<StmtRef>),
    Labeled(LabelName<'a>, StmtRef),
    Goto(LabelName<'a>),
    /// `goto *p;`
    GotoValue(ExprRef),
    /// `break` or `continue`.
    Jump {
        jump: Jump,
        /// The number of inner loops (for `break`, also `switch` statements) that a named jump such
        /// as `break outer;` passes over before it reaches its target. 0 for an ordinary jump.
        skipped: usize,
        /// Whether a label names the target.
        is_named: bool,
    },
    Return(Option<ExprRef>),
    /// `_Defer`: the statement runs when the enclosing block is left.
    Defer(StmtRef),
    /// The contents of a function body that cannot be parsed, at the place of the error.
    Unparsed(Box<Unparsed>),
    Unsupported(&'static str),
}

#[derive(Clone, Debug)]
pub enum Item<'a> {
    Decl(Decl<'a>),
    Function {
        storage: Storage,
        spec: TypeSpec<'a>,
        declarator: Declarator<'a>,
        body: StmtRef,
        range: Range,
    },
}

impl Item<'_> {
    /// Reduces a function definition to a declaration. See also [`Ast::erase`].
    pub fn remove_body(&mut self) {
        if let Item::Function { storage, spec, declarator, range, .. } = self {
            let items = vec![(declarator.clone(), None, *range)];
            *self = Item::Decl(Decl { storage: *storage, spec: spec.clone(), items });
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Ast<'a> {
    pub exprs: Vec<(Expr<'a>, Range)>,
    pub stmts: Vec<(Stmt<'a>, Range)>,
    pub items: Vec<Item<'a>>,
    /// The attributes, assembler labels and pragmas of the unit, each with its source offset,
    /// whether or not they belong to a declarator.
    pub links: Vec<(u32, Annotation)>,
    /// The annotations of declarators, by the offset of the declared name.
    pub annotations: FxHashMap<u32, Vec<Annotation>>,
    /// The requested alignments of objects, by the offset of the declared name.
    pub alignments: FxHashMap<u32, Vec<Alignment>>,
    /// The lengths of the array parameters that are written `[static N]`.
    pub static_lengths: FxHashSet<ExprRef>,
    /// The calls in the `return` statements with the attribute `musttail`.
    pub tail_calls: FxHashSet<ExprRef>,
    /// The constructors and destructors.
    pub hooks: Vec<(&'a str, Hook)>,
    /// The names of the functions that an attribute makes interrupt handlers, each with `true` for
    /// `interrupt` and `false` for `signal`.
    pub handlers: Vec<(&'a str, bool)>,
    /// The static objects that keep their values over a reset.
    pub uninitialised: Vec<&'a str>,
    /// The objects and functions that an attribute puts into a section. They are kept even if unused.
    pub in_sections: Vec<&'a str>,
    /// The functions with the attribute `naked`, which have neither a prologue nor a return.
    pub naked: Vec<&'a str>,
    /// The call `f(&x)` of each `cleanup(f)`, by the offset of the declared name `x`.
    pub cleanups: FxHashMap<u32, ExprRef>,
    /// The overloads among which a call chooses, by the index of its callee.
    pub overloads: FxHashMap<u32, Vec<ExprRef>>,
    /// The operands of each `a ==> b`, which is an [`Expr::Cond`] like `a ?: b`.
    pub implications: FxHashSet<(ExprRef, ExprRef)>,
    /// The initialisers of the compound literals with the specifier `static`.
    pub static_literals: FxHashSet<ExprRef>,
    /// The [`Expr::SizeofType`]s that stand for a type as the first operand of `_Generic`.
    pub controlling_types: FxHashSet<ExprRef>,
    /// All clauses of contracts in source order, also those that belong to nothing.
    pub clauses: Vec<Clause>,
    /// The contracts of functions and loops.
    pub contracts: Vec<Contract<'a>>,
    /// The offsets of the static assertions.
    pub static_assertions: Vec<u32>,
    /// The names whose addresses were taken in definitions that have been removed.
    pub taken_in_removed_code: Vec<&'a str>,
    /// The pragmas that switch checks; the parser leaves them to its caller.
    pub check_pragmas: crate::check_pragmas::CheckPragmas,
    /// An error for each function body that was skipped or could not be parsed, and that is empty
    /// in the tree without a [`Stmt::Unparsed`].
    pub errors: Vec<ParseError>,
}

impl<'a> Ast<'a> {
    pub fn expr(&self, at: ExprRef) -> &Expr<'a> {
        &self.exprs[at.0 as usize].0
    }

    /// The promises about the name that is declared at an offset.
    pub fn promises(&self, name: u32) -> impl Iterator<Item = &Promise> {
        self.annotations.get(&name).into_iter().flatten().filter_map(
            |annotation| match annotation {
                Annotation::Promise(promise) => Some(promise),
                _ => None,
            },
        )
    }

    /// The attribute `counted_by` or `sized_by` of the member whose name is declared at the source
    /// offset `member`.
    pub fn count_of(&self, member: u32) -> Option<&Count> {
        self.promises(member).find_map(|promise| match promise {
            Promise::Count(count) => Some(count),
            _ => None,
        })
    }

    /// The callee names and arguments of all direct calls.
    pub fn calls_by_name(&self) -> impl Iterator<Item = (&'a str, &[ExprRef])> {
        self.exprs.iter().filter_map(|(expr, _)| match expr {
            Expr::Call(callee, args) => match self.expr(*callee) {
                Expr::Ident(name) => Some((*name, &args[..])),
                _ => None,
            },
            _ => None,
        })
    }

    /// The names of the variables that `&operand` may point into. Subscripts contribute none:
    /// arrays, and structures with arrays, are in memory anyway, and the pointer in `&p[i]` is only
    /// read.
    pub fn addressed_names(&self, operand: ExprRef) -> Vec<&'a str> {
        let mut found = Vec::new();
        let mut todo = vec![operand];
        while let Some(at) = todo.pop() {
            match self.expr(at) {
                Expr::Ident(name) => found.push(*name),
                Expr::Member { object, arrow: false, .. } => todo.push(*object),
                Expr::Generic(_, all) => todo.extend(all.iter().map(|(_, value)| value)),
                Expr::Comma(parts) => todo.extend(parts.last()),
                Expr::Cond(_, yes, no) => todo.extend(yes.iter().chain([no])),
                Expr::Cast(_, inner) | Expr::Assign(_, inner, _) => todo.push(*inner),
                _ => {}
            }
        }
        found
    }

    /// Replaces each expression and statement whose start offset satisfies `is_removed` by a
    /// placeholder, and drops the cleanups and errors there. Analyses that scan all nodes of the
    /// tree then do not see the removed code.
    pub fn erase(&mut self, is_removed: impl Fn(u32) -> bool) {
        for (expr, _) in self.exprs.iter_mut().filter(|(_, range)| is_removed(range.0)) {
            *expr = Expr::Other("unreachable code");
        }
        for (stmt, _) in self.stmts.iter_mut().filter(|(_, range)| is_removed(range.0)) {
            *stmt = Stmt::Empty;
        }
        self.links
            .retain(|(at, link)| !(matches!(link, Annotation::Cleanup(_)) && is_removed(*at)));
        self.errors.retain(|error| !is_removed(error.at));
    }

    /// Whether the unit declares or defines `name` at file scope. Callers pass the name of a
    /// function; the kind of the declaration is not checked.
    pub fn declares_function(&self, name: &str) -> bool {
        let is_it =
            |declarator: &Declarator<'_>| declarator.name().is_some_and(|(own, _)| own == name);
        self.items.iter().any(|item| match item {
            Item::Function { declarator, .. } => is_it(declarator),
            Item::Decl(decl) => decl.items.iter().any(|(declarator, ..)| is_it(declarator)),
        })
    }

    pub fn expr_range(&self, at: ExprRef) -> Range {
        self.exprs[at.0 as usize].1
    }

    pub fn stmt(&self, at: StmtRef) -> &Stmt<'a> {
        &self.stmts[at.0 as usize].0
    }

    pub fn stmt_range(&self, at: StmtRef) -> Range {
        self.stmts[at.0 as usize].1
    }
}
