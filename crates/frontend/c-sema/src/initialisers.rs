// SPDX-License-Identifier: Apache-2.0
//! Matches initialisers with subobjects (C17 6.7.9): designators, brace elision and strings.

use c_syntax::ast::{Designator, Expr, ExprRef, InitItem};
use c_syntax::strings::string;
use rustc_hash::FxHashMap;

use crate::layout::{member_path, non_atomic, size_align};
use crate::model::UnitModel;
use crate::types::Type;

/// The most elements that a range designator may cover.
const MAX_RANGE: u64 = 100_000;

/// A part of the object that is initialised.
#[derive(Clone)]
pub struct Subobject {
    /// The type of the subobject.
    pub ty: Type,
    /// The byte offset in the complete object; for a bit-field, the offset of its structure.
    pub offset: u64,
    /// For a bit-field, its bit offset in its structure and its width.
    pub bits: Option<(u64, u32)>,
    /// Whether the layouts of all enclosing structures are known.
    pub is_placed: bool,
    /// The enclosing unions, each as ((byte offset, record index), position of the member that
    /// contains the subobject).
    pub(crate) unions: Vec<((u64, usize), usize)>,
}

/// What an initialiser does to a subobject.
pub enum Step {
    /// A list or string for the subobject begins, which discards the subobject's earlier
    /// initialisers.
    Clear,
    /// A scalar gets a value that is no expression: a character of a string, or the 0 of `{}`.
    Constant(i128),
    /// The subobject gets the value of the expression.
    Value,
    /// The steps of a range designator follow, which repeat a value that C evaluates once.
    Repeat,
    /// The described construct is not supported.
    Unsupported(String),
    /// The expression is a designator beyond the end of the array, which is invalid.
    BeyondEnd,
}

/// Walks the initialiser `init` of an object of type `ty`, resolving braces and designators. Calls
/// `visit` in source order with each subobject, what is done to it, and the expression that causes
/// this step.
///
/// Returns the number of elements that an array of unknown length gets, be it the object or its
/// flexible array member; `None` if the position of an initialiser is unknown.
pub fn walk(
    cx: UnitModel<'_>,
    ty: &Type,
    init: ExprRef,
    visit: &mut dyn FnMut(&Subobject, Step, ExprRef),
) -> Option<u64> {
    let object =
        Subobject { ty: ty.clone(), offset: 0, bits: None, is_placed: true, unions: vec![] };
    let mut walk = Walk { cx, visit, active: FxHashMap::default(), length: Some(0) };
    walk.fill(&object, init);
    walk.length
}

/// Completes `ty` if it is an array without a length, by taking the length from the initialiser
/// `init`.
pub(crate) fn completed_by(cx: UnitModel<'_>, ty: Type, init: Option<ExprRef>) -> Type {
    let (Type::Array(element, None), Some(init)) = (&ty, init) else { return ty };
    Type::Array(element.clone(), walk(cx, &ty, init, &mut |_, _, _| {}))
}

/// The extra bytes that a static object of type `ty` needs for the elements that `init` gives its
/// flexible array member: 0 if there is no such member or no initialiser, and `None` if unknown.
pub fn flexible_room(cx: UnitModel<'_>, ty: &Type, init: Option<ExprRef>) -> Option<u64> {
    let (Type::Record(index), Some(init)) = (ty, init) else { return Some(0) };
    let (records, machine) = (cx.records(), cx.machine());
    let last = records[*index].members.iter().flatten().last();
    let Some(Type::Array(element, None)) = last.map(|member| &member.ty) else { return Some(0) };
    let (size, _) = size_align(element, records, machine)?;
    walk(cx, ty, init, &mut |_, _, _| {})?.checked_mul(size)
}

/// A stack of nested aggregates, each with the index of the subobject at which to continue.
type Levels = Vec<(Subobject, u64)>;

struct Walk<'w, 'a> {
    cx: UnitModel<'a>,
    visit: &'w mut dyn FnMut(&Subobject, Step, ExprRef),
    /// The position of the initialised member of each union, keyed by (byte offset, record index).
    active: FxHashMap<(u64, usize), usize>,
    /// The number of elements that the array of unknown length has got so far, which [`walk`]
    /// returns; `None` if unknown.
    length: Option<u64>,
}

impl<'a> Walk<'_, 'a> {
    fn step(&mut self, target: &Subobject, step: Step, init: ExprRef) {
        (self.visit)(target, step, init);
    }

    /// Reports `init` as the unsupported `construct` because it is not known which subobjects
    /// `init` covers. The inferred array length becomes unknown.
    fn unresolved(&mut self, target: &Subobject, construct: String, init: ExprRef) {
        self.length = None;
        self.step(target, Step::Unsupported(construct), init);
    }

    fn size(&self, ty: &Type) -> Option<u64> {
        size_align(ty, self.cx.records(), self.cx.machine()).map(|(size, _)| size)
    }

    fn fill(&mut self, target: &Subobject, init: ExprRef) {
        let (ast, ty) = (self.cx.ast(), &target.ty);
        for &(union @ (_, index), member) in &target.unions {
            // Selecting another member discards the earlier one, which only a full overwrite models.
            let overwrites =
                target.bits.is_none() && self.size(ty) == self.size(&Type::Record(index));
            if self.active.insert(union, member).is_some_and(|earlier| earlier != member)
                && !overwrites
            {
                let construct = "initialisers for several members of a union";
                self.step(target, Step::Unsupported(construct.into()), init);
            }
        }
        match (ty, ast.expr(init)) {
            (Type::Array(element, length), Expr::Str(text))
                if is_text_of(element, text, self.cx.machine()) =>
            {
                self.step(target, Step::Clear, init);
                let Some((units, _)) = string(text, self.cx.machine().wchar) else {
                    return self.unresolved(
                        target,
                        "string literal with unknown characters".into(),
                        init,
                    );
                };
                for (at, unit) in (0..length.unwrap_or(u64::MAX)).zip(units.into_iter().chain([0]))
                {
                    let part = self.element(target, element, at);
                    self.step(&part, Step::Constant(unit), init);
                }
            }
            (Type::Array(..) | Type::Record(_), Expr::Init(items)) => {
                if let ([item], Type::Array(element, _)) = (items.as_slice(), ty)
                    && item.path.is_empty()
                    && matches!(ast.expr(item.value), Expr::Str(text) if is_text_of(element, text, self.cx.machine()))
                {
                    return self.fill(target, item.value);
                }
                self.step(target, Step::Clear, init);
                self.fill_parts(target, &mut items.as_slice(), 0, true);
            }
            (Type::Array(..), _) => self.unresolved(target, "initialiser of an array".into(), init),
            (Type::Vector(element, count), Expr::Init(_)) => {
                let ty = Type::Array(element.clone(), Some(*count));
                self.fill(&Subobject { ty, ..target.clone() }, init);
            }
            (Type::Vector(..), _) if !matches!(self.cx.type_of(init), Type::Vector(..)) => {
                let construct = "initialiser of a vector without braces";
                self.step(target, Step::Unsupported(construct.into()), init);
            }
            (_, Expr::Init(items)) => match items.first() {
                Some(item) => self.fill(target, item.value),
                None if ty.is_multiword() => self.step(target, Step::Clear, init),
                None => self.step(target, Step::Constant(0), init),
            },
            _ => self.step(target, Step::Value, init),
        }
    }

    fn element(&mut self, array: &Subobject, element: &Type, at: u64) -> Subobject {
        if let Type::Array(_, None) = array.ty {
            self.length = self.length.map(|length| length.max(at.saturating_add(1)));
        }
        let offset =
            array.offset.saturating_add(at.saturating_mul(self.size(element).unwrap_or(0)));
        Subobject { ty: element.clone(), offset, ..array.clone() }
    }

    fn member(&self, whole: &Subobject, index: usize, position: usize) -> Subobject {
        let record = &self.cx.records()[index];
        let member = &record.members.as_ref().expect("a complete type")[position];
        let mut unions = whole.unions.clone();
        unions.extend(record.union.then_some(((whole.offset, index), position)));
        Subobject {
            ty: member.ty.clone(),
            offset: whole.offset + if member.width.is_some() { 0 } else { member.bit / 8 },
            bits: member.width.map(|width| (member.bit, width)),
            is_placed: whole.is_placed && record.layout.is_some(),
            unions,
        }
    }

    /// Initialises the subobjects of an aggregate in order, starting at `position`, and removes the
    /// items that it uses. With `braced`, the list and its designators belong to this aggregate.
    fn fill_parts(
        &mut self,
        target: &Subobject,
        items: &mut &[InitItem<'a>],
        mut position: u64,
        braced: bool,
    ) {
        while let Some((item, rest)) = items.split_first() {
            if !item.path.is_empty() {
                if !braced {
                    return;
                }
                *items = rest;
                position = self.fill_designated(target, item, items).unwrap_or(position);
                continue;
            }
            // Excess initialisers are ignored within braces, and otherwise belong to the next object.
            let Some(part) = self.next_part(target, &mut position) else { return };
            if self.takes_whole(&part.ty, item.value) {
                self.fill(&part, item.value);
            } else {
                self.fill_parts(&part, items, 0, false);
            }
            // An empty aggregate also uses up one item.
            if items.len() > rest.len() {
                *items = rest;
            }
        }
    }

    /// Applies an item with designators, and the following items that continue within the same
    /// subobject of `target`. Returns the position after that subobject.
    fn fill_designated(
        &mut self,
        target: &Subobject,
        item: &InitItem<'a>,
        items: &mut &[InitItem<'a>],
    ) -> Option<u64> {
        let (parts, levels) = (self.designated(target, &item.path))
            .map_err(|construct| self.unresolved(target, construct, item.value))
            .ok()?;
        if parts.len() > 1 {
            self.step(target, Step::Repeat, item.value);
        }
        for part in parts {
            self.fill(&part, item.value);
        }
        let ((_, position), inner) = levels.split_first()?;
        for (object, next) in inner.iter().rev() {
            self.fill_parts(object, items, *next, false);
        }
        Some(*position)
    }

    /// Whether `value` initialises the whole object rather than its first subobject.
    fn takes_whole(&mut self, ty: &Type, value: ExprRef) -> bool {
        match (ty, self.cx.ast().expr(value)) {
            (_, Expr::Init(_)) => true,
            (Type::Array(element, _), Expr::Str(text)) => {
                is_text_of(element, text, self.cx.machine())
            }
            (Type::Array(..), _) => false,
            (Type::Record(_), _) => self.cx.type_of(value) == *non_atomic(ty, self.cx.records()),
            _ => true,
        }
    }

    fn next_part(&mut self, target: &Subobject, position: &mut u64) -> Option<Subobject> {
        let at = *position;
        match target.ty {
            Type::Array(ref element, length) if length.is_none_or(|length| at < length) => {
                *position += 1;
                Some(self.element(target, element, at))
            }
            Type::Record(index) => {
                let record = &self.cx.records()[index];
                if record.union && at > 0 {
                    return None;
                }
                // Unnamed bit-fields are not initialised.
                let mut rest = record.members.iter().flatten().enumerate().skip(at as usize);
                let (next, _) =
                    rest.find(|(_, member)| member.name.is_some() || member.width.is_none())?;
                *position = next as u64 + 1;
                Some(self.member(target, index, next))
            }
            _ => None,
        }
    }

    /// Resolves designators to their subobjects and to the aggregates that enclose the last one,
    /// outermost first. The error describes an unsupported construct.
    fn designated(
        &mut self,
        target: &Subobject,
        path: &[Designator<'a>],
    ) -> Result<(Vec<Subobject>, Levels), String> {
        let (mut parts, mut levels) = (vec![target.clone()], Vec::new());
        for designator in path {
            let above = levels.len();
            for mut part in std::mem::take(&mut parts) {
                levels.truncate(above);
                match (part.ty.clone(), designator) {
                    (Type::Array(element, length), Designator::Index(from, to)) => {
                        let index = |at| {
                            let value = self
                                .cx
                                .constant_value(at)
                                .and_then(|value| u64::try_from(value).ok());
                            value.ok_or("designator that is not constant")
                        };
                        let first = *from;
                        let from = index(*from)?;
                        let to = to.map_or(Ok(from), index)?;
                        // A length of 0 is GNU's spelling of a flexible array member.
                        if length.is_some_and(|length| length > 0 && to >= length) {
                            self.step(&part, Step::BeyondEnd, first);
                        }
                        if to.saturating_sub(from) > MAX_RANGE {
                            return Err("designator of many elements".into());
                        }
                        parts.extend((from..=to).map(|at| self.element(&part, &element, at)));
                        levels.push((part, to.saturating_add(1)));
                    }
                    (Type::Record(index), Designator::Field(name)) => {
                        let steps = member_path(self.cx.records(), index, name)
                            .ok_or_else(|| format!("the member '{name}'"))?;
                        for (index, position) in steps.into_iter().rev() {
                            let member = self.member(&part, index, position);
                            levels
                                .push((std::mem::replace(&mut part, member), position as u64 + 1));
                        }
                        parts.push(part);
                    }
                    _ => return Err("designator that does not fit".into()),
                }
            }
        }
        Ok((parts, levels))
    }
}

/// Whether a string literal can initialise an array of `element`.
fn is_text_of(element: &Type, text: &str, machine: cfa::MachineModel) -> bool {
    match (element, string(text, machine.wchar)) {
        (Type::Int(ty), Some((_, of_text))) => ty.bits == of_text.bits,
        (Type::Int(ty), None) => ty.bits == 8,
        _ => false,
    }
}
