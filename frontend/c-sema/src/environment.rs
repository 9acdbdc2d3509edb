// SPDX-License-Identifier: Apache-2.0
//! The state of semantic analysis, and its interface to the evaluation of expressions.
//!
//! Types and expressions depend on each other: `int a[sizeof x + n]`. The lowering evaluates
//! expressions and knows what identifiers denote; it implements [`Evaluator`], and thereby gets
//! the traits of this crate that resolve declarations.

use c_syntax::ast::{Ast, ExprRef, Param, Range, TypeName};
use c_syntax::error::ParseError;
use cfa::{IntTy, MachineModel, Options};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::constants::NamedConstant;
use crate::layout::Record;
use crate::qualifiers::Qualification;
use crate::types::{FunctionType, Type};

/// The advice for errors that may stem from the sizes of types.
pub const CHECK_THE_MODEL: &str =
    "correct it, or choose the program's target with --cc, --target, --32 or --64";

/// Identifies a construct by its translation unit and its offset there.
pub type Position = (usize, u32);

/// What a tag denotes.
#[derive(Clone, Debug)]
pub enum Tag {
    /// A structure or union, by its index in the table of records.
    Record(usize),
    /// An enumeration, with its integer type.
    Enum(Type),
    /// An enumeration that is used before its definition, with its first use.
    ForwardEnum(Position),
}

/// A lexical scope, whose ordinary identifiers denote values of type `B`.
pub struct Scope<'a, B> {
    /// The ordinary identifiers.
    pub names: FxHashMap<&'a str, B>,
    /// The tags of structures, unions and enumerations.
    pub tags: FxHashMap<&'a str, Tag>,
    /// The qualifiers of the ordinary identifiers.
    pub qualifications: FxHashMap<&'a str, Qualification>,
    /// The alignments that declarations request, in bytes; `None` if one is not a constant.
    pub alignments: FxHashMap<&'a str, Option<u64>>,
    /// Enumeration constants of type `int` that have the type of their enumeration in C23.
    pub retyped_in_c23: FxHashSet<&'a str>,
    /// The objects that are declared with `constexpr`.
    pub constants: FxHashMap<&'a str, NamedConstant>,
    /// The names that denote objects with linkage.
    pub linked: FxHashSet<&'a str>,
    /// The source range of the scope.
    pub range: Range,
    /// Whether it is the block of a statement expression.
    pub has_value: bool,
}

impl<B> Scope<'_, B> {
    /// An empty scope with this source range.
    pub fn of(range: Range) -> Self {
        Scope {
            names: FxHashMap::default(),
            tags: FxHashMap::default(),
            qualifications: FxHashMap::default(),
            alignments: FxHashMap::default(),
            retyped_in_c23: FxHashSet::default(),
            constants: FxHashMap::default(),
            linked: FxHashSet::default(),
            range,
            has_value: false,
        }
    }
}

impl<B> Default for Scope<'_, B> {
    fn default() -> Self {
        Self::of((0, 0))
    }
}

/// What semantic analysis records about a whole program.
#[derive(Default)]
pub struct Tables {
    /// The records that were completed ahead of their definitions, by definition.
    pub(crate) completed: FxHashMap<Position, usize>,
    /// The qualifiers of member accesses and pointer values, by unit and expression.
    pub(crate) qualifications: FxHashMap<(usize, u32), Qualification>,

    /// The expressions of each unit whose type is irrelevant; computed on demand.
    pub(crate) converted: FxHashMap<usize, FxHashSet<u32>>,
    /// The types of the enumerations that are used before their definitions and are not `unsigned`.
    /// If a pass finds any, it must be repeated with them.
    pub forward_enums: FxHashMap<Position, Type>,

    /// Whether there is a packed bit-field, whose storage unit may extend beyond its structure.
    pub packed_fields: bool,
    /// The first violated constraint of C, with its unit.
    pub invalid: Option<(usize, ParseError)>,
}

/// Access to the state of the analysis.
pub trait Environment<'a>: Sized {
    /// What an ordinary identifier denotes.
    type Binding;

    /// The options of the program.
    fn options(&self) -> &Options;
    /// The index of the current translation unit.
    fn file(&self) -> usize;
    /// The current translation unit.
    fn ast(&self) -> &'a Ast<'a>;
    /// The records, the scopes from file scope inwards, and the other tables.
    fn state(&self) -> (&[Record], &[Scope<'a, Self::Binding>], &Tables);
    /// Like [`Environment::state`], for writing.
    fn state_mut(&mut self) -> (&mut Vec<Record>, &mut [Scope<'a, Self::Binding>], &mut Tables);

    /// The data model.
    fn machine(&self) -> MachineModel {
        self.options().machine
    }

    /// The structures and unions.
    fn records<'s>(&'s self) -> &'s [Record]
    where
        'a: 's,
    {
        self.state().0
    }

    /// The structures and unions, for writing.
    fn records_mut<'s>(&'s mut self) -> &'s mut Vec<Record>
    where
        'a: 's,
    {
        self.state_mut().0
    }

    /// The scopes, from file scope inwards.
    fn scopes(&self) -> &[Scope<'a, Self::Binding>] {
        self.state().1
    }

    /// The innermost scope.
    fn innermost(&mut self) -> &mut Scope<'a, Self::Binding> {
        self.state_mut().1.last_mut().expect("there is a scope")
    }

    /// The scope whose declaration of an ordinary identifier is visible.
    fn scope_of(&self, name: &str) -> Option<&Scope<'a, Self::Binding>> {
        self.scopes().iter().rfind(|scope| scope.names.contains_key(name))
    }

    /// What a tag denotes.
    fn find_tag<'s>(&'s self, name: &str) -> Option<&'s Tag>
    where
        'a: 's,
    {
        self.scopes().iter().rev().find_map(|scope| scope.tags.get(name))
    }

    /// The tables.
    fn tables<'s>(&'s self) -> &'s Tables
    where
        'a: 's,
    {
        self.state().2
    }

    /// The tables, for writing.
    fn tables_mut<'s>(&'s mut self) -> &'s mut Tables
    where
        'a: 's,
    {
        self.state_mut().2
    }

    /// Reports invalid C at an offset. The analysis goes on, and keeps the first such error.
    fn reject(&mut self, at: u32, construct: impl Into<String>, advice: &str) {
        let error = (self.file(), ParseError::new(at, construct, advice));
        self.tables_mut().invalid.get_or_insert(error);
    }

    /// Looks ahead at a later declaration without reporting errors; also returns whether it had none.
    fn tentatively<T>(&mut self, resolve: impl FnOnce(&mut Self) -> T) -> (T, bool) {
        let earlier = self.tables_mut().invalid.take();
        let result = resolve(self);
        (result, std::mem::replace(&mut self.tables_mut().invalid, earlier).is_none())
    }
}

/// The evaluation of the expressions within types.
pub trait Evaluator<'a>: Environment<'a> {
    /// The type that a typedef name denotes.
    fn typedef(&self, name: &str) -> Option<Type>;

    /// Declares an enumeration constant, whose value may be unknown, in the innermost scope.
    fn bind_enumerator(&mut self, name: &'a str, value: Option<i128>, ty: Type);

    /// The value and representation of an expression, if it is constant. It has no effects.
    fn typed_constant(&mut self, at: ExprRef) -> Option<(i128, IntTy)>;
    /// The bits of an expression after its conversion to a scalar type, if it is constant.
    fn converted_constant(&mut self, at: ExprRef, to: &Type) -> Option<i128>;
    /// The type of an expression. It has no effects.
    fn type_of(&mut self, at: ExprRef) -> Type;
    /// The type that a type name denotes. It has no effects.
    fn unevaluated_type(&mut self, name: &'a TypeName<'a>) -> Type;
    /// The width and declared type of a member access, if it is one of a bit-field.
    fn bit_field(&mut self, member: ExprRef) -> Option<(u32, Type)>;

    /// Evaluates an expression for its side effects.
    fn discard(&mut self, at: ExprRef);
    /// An array type; a variable length is evaluated and saved.
    fn array_type(&mut self, element: Type, length: ExprRef) -> Type;
    /// A function type, whose parameters are declared in a scope of their own.
    fn function_type(&mut self, ret: Type, params: &'a [Param<'a>], variadic: bool)
    -> FunctionType;
    /// Evaluates the static assertion at an offset, and rejects it if it is false.
    fn static_assertion(&mut self, condition: ExprRef, at: u32);

    /// The value of an expression, if it is constant.
    fn constant_value(&mut self, at: ExprRef) -> Option<i128> {
        self.typed_constant(at).map(|(value, _)| value)
    }
}
