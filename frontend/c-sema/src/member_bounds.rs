// SPDX-License-Identifier: Apache-2.0
//! Which pointers are derived from a member array, and so may reach only that array (C17 6.5.6p8).
//!
//! ```c
//! struct job { char name[8]; struct job *next; };
//! void clear(char *to, int count) { while (count--) *to++ = 0; }   // `to` is a bounded variable
//! clear(job->name, 9);                                             // the ninth store fails
//! ```
//!
//! The bounds follow a pointer through local variables, the parameters of direct calls, conditional expressions,
//! and searches such as `strchr`. A pointer that is stored to memory or returned is bounded by its whole object
//! again. All rows of a member with several dimensions have the bounds of that member.

use c_spec::Fact;
use c_syntax::ast::{Binary, Expr, ExprRef, Item, Storage, Unary};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::UnitModel;
use crate::layout::{find_member, size_align};
use crate::model::{DeclarationId, DeclarationKind};
use crate::symbols::{SymbolKey, Symbols};
use crate::types::Type;

/// What a pointer is computed from by additions and conversions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Derivation {
    /// An expression that selects a member array, and the size of that array in bytes.
    Member(ExprRef, u64),
    /// A variable.
    Variable(DeclarationId),
    /// A conditional expression of which an arm has a derivation.
    Choice {
        /// The condition, which identifies the expression.
        condition: ExprRef,
        /// The two arms.
        arms: [ExprRef; 2],
    },
}

impl UnitModel<'_> {
    /// What the expression `pointer` is derived from, if that may bound it more tightly than its object.
    pub fn derivation(self, pointer: ExprRef) -> Option<Derivation> {
        let (ast, pointer) = (self.ast(), self.chosen(pointer));
        let of_sum = |left, right| {
            self.derivation(if self.type_of(left).is_pointer_like() { left } else { right })
        };
        match *ast.expr(pointer) {
            Expr::Ident(_) => self.resolve(pointer).map(Derivation::Variable),
            Expr::Member { .. } => {
                Some(Derivation::Member(pointer, self.size_of_bounded_member(pointer)?))
            }
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => self.derivation(target),
            // `container_of` leaves the member on purpose.
            Expr::Binary(Binary::Sub, _, right) if self.is_distance_to_header(right) => None,
            Expr::Binary(Binary::Add | Binary::Sub, left, right)
                if self.type_of(pointer).is_pointer_like() =>
            {
                of_sum(left, right)
            }
            Expr::Unary(Unary::AddrOf, element)
                if let Expr::Index(array, index) = *ast.expr(element) =>
            {
                of_sum(array, index)
            }
            Expr::Index(array, index) if matches!(self.type_of(pointer), Type::Array(..)) => {
                of_sum(array, index)
            }
            Expr::Cond(condition, Some(yes), no) => {
                let is_derived = self.derivation(yes).or(self.derivation(no)).is_some();
                is_derived.then_some(Derivation::Choice { condition, arms: [yes, no] })
            }
            Expr::Call(..) => self.derivation(self.searched_pointer(pointer)?),
            // A converted pointer to the first member points to the structure (C17 6.7.2.1p15).
            Expr::Cast(_, operand) if !self.is_first_member(operand) => {
                self.converted_derivation(operand, &self.type_of(pointer))
            }
            _ => None,
        }
    }

    /// The [derivation](Self::derivation) of `pointer` after its conversion to `ty`. A pointer that becomes one
    /// to a structure may be meant to reach all of that structure.
    pub fn converted_derivation(self, pointer: ExprRef, ty: &Type) -> Option<Derivation> {
        let Type::Pointer(target) = ty else { return None };
        if **target == Type::Void && self.is_first_member(pointer) {
            return None;
        }
        let derivation = self.derivation(pointer)?;
        let is_same = || {
            crate::compatibility::interchangeable(
                target,
                &self.accessed_type(pointer, true),
                self.records(),
            )
        };
        (!matches!(**target, Type::Record(_)) || is_same()).then_some(derivation)
    }

    /// If `at` is a search such as `strchr(text, ':')`, possibly with a cast: the pointer from which it starts. The
    /// result may be null.
    pub fn searched_pointer(self, at: ExprRef) -> Option<ExprRef> {
        match *self.ast().expr(self.chosen(at)) {
            Expr::Cast(_, operand) | Expr::Assign(None, _, operand) => {
                self.searched_pointer(operand)
            }
            Expr::Call(callee, ref args) if let Expr::Ident(name) = *self.ast().expr(callee) => {
                let is_function =
                    self.declaration(self.resolve(callee)?).kind == DeclarationKind::Function;
                args.first()
                    .copied()
                    .filter(|_| is_function && Fact::SearchesString.holds_for(name))
            }
            _ => None,
        }
    }

    /// The members and variables from which `value` may be derived after its conversion to `ty`, each with the
    /// expression that is derived from it.
    fn sources(self, value: ExprRef, ty: &Type) -> Vec<(ExprRef, Derivation)> {
        match self.converted_derivation(value, ty) {
            Some(Derivation::Choice { arms, .. }) => {
                arms.into_iter().flat_map(|arm| self.sources(arm, ty)).collect()
            }
            other => Vec::from_iter(other.map(|derivation| (value, derivation))),
        }
    }

    /// Whether `at` is an `offsetof` or a `sizeof`, by which a pointer steps back to the start of its structure.
    fn is_distance_to_header(self, at: ExprRef) -> bool {
        match *self.ast().expr(at) {
            Expr::Cast(_, operand) => self.is_distance_to_header(operand),
            // The address is that of `&((type *)0)->member`.
            Expr::Offsetof(..)
            | Expr::SizeofType(_)
            | Expr::SizeofValue(_)
            | Expr::Unary(Unary::AddrOf, _) => true,
            _ => false,
        }
    }

    fn is_first_member(self, at: ExprRef) -> bool {
        if let Expr::Cond(_, Some(yes), no) = *self.ast().expr(at) {
            return self.is_first_member(yes) || self.is_first_member(no);
        }
        let Expr::Member { object, field, arrow } = *self.ast().expr(at) else { return false };
        let Type::Record(record) = self.accessed_type(object, arrow) else { return false };
        find_member(self.records(), record, field).is_some_and(|(bit, _)| bit == 0)
    }

    /// The size in bytes of the member array `at`, unless programs customarily go beyond such an array: a
    /// trailing one, a part of a union, or one of a single element that marks where other members start.
    fn size_of_bounded_member(self, at: ExprRef) -> Option<u64> {
        let ty @ Type::Array(_, Some(2..)) = self.type_of(at) else { return None };
        let (size, _) = size_align(&ty, self.records(), self.machine())?;
        (!self.is_last_member(at) && self.enclosing_unions(at).is_empty()).then_some(size)
    }
}

/// A declaration, with the index of its translation unit.
type Variable = (usize, DeclarationId);

/// The *bounded variables* of a program: those that may hold a pointer which is derived from a member array.
#[derive(Default)]
pub struct BoundedVariables {
    all: FxHashSet<Variable>,
    stepped: FxHashSet<Variable>,
    /// The member expressions to which something is added before a variable receives them, with their units.
    displaced: FxHashSet<(usize, ExprRef)>,
}

impl BoundedVariables {
    /// Finds the bounded variables of the user's `units`. `has_unseen_calls` tells by the name of a function
    /// whether anything but a direct call may enter it.
    pub fn new<'a>(
        units: &[UnitModel<'a>],
        symbols: &Symbols<'a>,
        has_unseen_calls: impl Fn(&str) -> bool,
    ) -> Self {
        let (mut found, parameters) =
            (Self::default(), parameters(units, symbols, has_unseen_calls));
        let unbounded = units
            .iter()
            .enumerate()
            .flat_map(|(file, &unit)| unbounded_variables(unit).map(move |id| (file, id)));
        let unbounded = FxHashSet::from_iter(unbounded);
        let (mut sources, mut flows) =
            (Vec::new(), FxHashMap::<Variable, Vec<Variable>>::default());
        for (file, &unit) in units.iter().enumerate() {
            let mut assignments = Vec::from_iter(
                unit.declarations().filter_map(|(id, it)| Some(((file, id), it.initialiser?))),
            );
            let variable = |at| Some((file, unit.resolve(unit.chosen(at))?));
            for (expr, _) in &unit.ast().exprs {
                match *expr {
                    Expr::Assign(None, left, right) => {
                        assignments.extend(variable(left).zip(Some(right)))
                    }
                    Expr::Assign(_, target, _) | Expr::Update { target, .. } => {
                        found.stepped.extend(variable(target))
                    }
                    Expr::Call(callee, ref args)
                        if let Expr::Ident(name) = *unit.ast().expr(callee) =>
                    {
                        let params = parameters.get(&symbols.key(file, name)).into_iter().flatten();
                        assignments.extend(
                            params.zip(args).filter_map(|(&param, &arg)| Some((param?, arg))),
                        );
                    }
                    _ => {}
                }
            }
            for (target, value) in assignments {
                let declaration = units[target.0].declaration(target.1);
                let is_automatic = matches!(
                    declaration.kind,
                    DeclarationKind::Object | DeclarationKind::Parameter
                ) && !declaration.has_linkage()
                    && declaration.storage != Storage::Static;
                if !is_automatic
                    || declaration.spelling.qualifiers().volatile
                    || unbounded.contains(&target)
                {
                    continue;
                }
                for (derived, source) in unit.sources(value, &declaration.ty) {
                    match source {
                        Derivation::Member(member, _) => {
                            sources.push(target);
                            found.displaced.extend((member != derived).then_some((file, member)));
                        }
                        Derivation::Variable(id) if (file, id) == target => {
                            _ = found.stepped.insert(target)
                        }
                        Derivation::Variable(id) => {
                            flows.entry((file, id)).or_default().push(target)
                        }
                        Derivation::Choice { .. } => unreachable!("its arms are the sources"),
                    }
                }
            }
        }
        found.all = cfa::reachable(sources, |it| flows.get(&it).into_iter().flatten().copied());
        found
    }

    /// The bounded variables of the unit `file`.
    pub fn of_unit(&self, file: usize) -> impl Iterator<Item = DeclarationId> {
        self.all.iter().filter(move |it| it.0 == file).map(|it| it.1)
    }

    /// Whether the declaration `id` of the unit `file` is that of a bounded variable.
    pub fn contains(&self, file: usize, id: DeclarationId) -> bool {
        self.all.contains(&(file, id))
    }

    /// Whether a variable gets values that are derived from itself, as by `p++`.
    pub fn is_stepped(&self, file: usize, id: DeclarationId) -> bool {
        self.stepped.contains(&(file, id))
    }

    /// Whether a variable receives the expression `member` with a cast or an offset, as in `p = s->m + i`.
    pub fn is_displaced(&self, file: usize, member: ExprRef) -> bool {
        self.displaced.contains(&(file, member))
    }
}

/// The parameters of the functions that only direct calls enter.
fn parameters<'a>(
    units: &[UnitModel<'a>],
    symbols: &Symbols<'a>,
    has_unseen_calls: impl Fn(&str) -> bool,
) -> FxHashMap<SymbolKey<'a>, Vec<Option<Variable>>> {
    let mut found = FxHashMap::default();
    for (file, unit) in units.iter().enumerate() {
        for item in &unit.ast().items {
            if let Item::Function { declarator, .. } = item
                && let Some((name, _)) = declarator.name()
                && !has_unseen_calls(name)
            {
                let params = declarator.params().into_iter().flatten();
                let params = params.map(|param| Some((file, unit.declared_by(&param.declarator)?)));
                found.insert(symbols.key(file, name), params.collect());
            }
        }
    }
    found
}

/// The variables of `unit` that may change without an assignment that names them, or that leave their members on purpose.
fn unbounded_variables(unit: UnitModel<'_>) -> impl Iterator<Item = DeclarationId> {
    let lvalues = unit.ast().exprs.iter().flat_map(move |(expr, _)| match *expr {
        Expr::Unary(Unary::AddrOf, operand) => vec![operand],
        Expr::Assign(_, left, _) if unit.chosen(left) != left => vec![left],
        Expr::Assign(Some(Binary::Sub), left, right) if unit.is_distance_to_header(right) => {
            vec![left]
        }
        Expr::Assembly(ref assembly) => assembly.outputs.iter().map(|output| output.1).collect(),
        _ => Vec::new(),
    });
    lvalues.filter_map(move |lvalue| unit.resolve(unit.chosen(lvalue)))
}
