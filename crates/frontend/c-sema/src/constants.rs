// SPDX-License-Identifier: Apache-2.0
//! The values of constant expressions (C17 6.6), and of objects that are declared with `constexpr`.
//!
//! Like compilers, it folds more than C requires: floating-point operators, some builtins, and
//! addresses within one object, as in the classic `offsetof`. Signed arithmetic wraps around.

use c_syntax::Annotation;
use c_syntax::ast::{Binary, Designator, Expr, ExprRef, Qualifiers, Query, Unary};
use cfa::{FloatTy, IntTy};

use crate::analyser::Analyser;
use crate::expressions::predefined_constant;
use crate::initialisers::{Step, walk};
use crate::layout::{alignment, find_member, size_align};
use crate::literals::{self, Number};
use crate::model::{Declaration, DeclarationId, DeclarationKind, UnitModel};
use crate::spelling::Rank;
use crate::types::{Type, common_arithmetic};

/// The scalars of a `constexpr` object that have explicit initialisers, other than bit-fields and
/// members of unions.
pub(crate) struct NamedConstant(Vec<Scalar>);

struct Scalar {
    offset: u64,
    value: Constant,
}

/// The value of a constant expression.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Constant {
    /// An integer or a pointer without an object. An `unsigned __int128` is kept as its bits.
    Int(i128),
    Float(f64),
    /// An address constant: an object or function, and a byte offset from its start.
    Address(Base, i128),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Base {
    Declared(DeclarationId),
    StringLiteral(ExprRef),
}

impl Constant {
    fn from_bits(bits: i128, ty: &Type) -> Option<Self> {
        Some(match ty.format() {
            Some(FloatTy::F32) => Self::Float(f32::from_bits(bits as u32).into()),
            Some(FloatTy::F64) => Self::Float(f64::from_bits(bits as u64)),
            None if ty.is_float() => return None,
            None => Self::Int(bits),
        })
    }

    pub(crate) fn bits(self, ty: &Type) -> Option<i128> {
        match (self, ty.format()) {
            (Self::Int(value), _) => Some(value),
            (Self::Float(value), Some(FloatTy::F32)) => Some((value as f32).to_bits().into()),
            (Self::Float(value), _) => Some(value.to_bits().into()),
            (Self::Address(..), _) => None,
        }
    }

    fn truth(self) -> Option<bool> {
        match self {
            Self::Int(value) => Some(value != 0),
            Self::Float(value) => Some(value != 0.0),
            Self::Address(Base::StringLiteral(_), _) => Some(true),
            // The address of a weak symbol may be null.
            Self::Address(Base::Declared(_), _) => None,
        }
    }

    fn displaced(self, bytes: i128) -> Option<Self> {
        match self {
            Self::Int(address) => Some(Self::Int(address.checked_add(bytes)?)),
            Self::Address(base, offset) => Some(Self::Address(base, offset.checked_add(bytes)?)),
            Self::Float(_) => None,
        }
    }
}

impl Analyser<'_, '_> {
    /// Records the value of an object whose initialiser has been analysed, if it is `constexpr`.
    pub(crate) fn define_constant(&mut self, id: DeclarationId, init: ExprRef) {
        let model = self.model();
        let Declaration { at, ty, .. } = model.declaration(id);
        let annotations = self.ast.annotations.get(at);
        // The elements of an array are no constants.
        if annotations.is_none_or(|all| !all.contains(&Annotation::Constexpr))
            || matches!(ty, Type::Array(..))
        {
            return;
        }
        let mut scalars: Vec<Scalar> = Vec::new();
        walk(model, ty, init, &mut |part, step, value| {
            if part.bits.is_some() {
                return;
            }
            let size = model.size(&part.ty).unwrap_or(0) as u64;
            scalars.retain(|scalar| !(part.offset..part.offset + size).contains(&scalar.offset));
            let value = match step {
                _ if !part.unions.is_empty() || !part.is_placed => None,
                Step::Value => model.converted(value, &part.ty),
                Step::Constant(bits) => Constant::from_bits(bits, &part.ty),
                Step::Clear | Step::Repeat | Step::Unsupported(_) | Step::BeyondEnd => None,
            };
            scalars.extend(value.map(|value| Scalar { offset: part.offset, value }));
        });
        self.tables.constants.insert(id, NamedConstant(scalars));
    }
}

impl<'a> UnitModel<'a> {
    /// The value of an expression of an integer type, if it is a known constant.
    pub fn constant_value(self, at: ExprRef) -> Option<i128> {
        let Constant::Int(value) = self.evaluate(at)? else { return None };
        let is_too_large = value < 0 && self.value_type(at) == Type::Int128 { signed: false };
        (!is_too_large).then_some(value)
    }

    /// The bits and the scalar type of an expression that names a `constexpr` object or a member
    /// of one, if its value is known.
    pub fn named_constant(self, at: ExprRef) -> Option<(i128, Type)> {
        let (value, ty) = (self.named_scalar(at)?, self.type_of(at));
        ty.storage(self.machine())?;
        Some((value.bits(&ty)?, ty))
    }

    /// Whether the expression `at` is non-zero; `None` if it is not a known constant.
    pub(crate) fn truth(self, at: ExprRef) -> Option<bool> {
        self.evaluate(at)?.truth()
    }

    /// Whether a `void *` is a null pointer constant (C17 6.3.2.3p3) or a `nullptr_t`; `None` if that
    /// depends on a constant whose value is not known.
    pub fn is_null_pointer(self, at: ExprRef) -> Option<bool> {
        let target = self.spelling_of(at).target();
        match *self.ast.expr(self.chosen(at)) {
            Expr::Cast(_, operand)
                if target.qualifiers() == Qualifiers::default()
                    && self.is_integer_constant(operand, true) =>
            {
                Some(!self.truth(operand)?)
            }
            Expr::Ident("NULL") => Some(self.resolve(self.chosen(at)).is_none()),
            _ => Some(target.rank() == Some(Rank::NullPointer)),
        }
    }

    /// Whether an expression has the form of an integer constant expression (C17 6.6p6). More can be
    /// folded, such as `0 && v`. A comma is allowed unless the expression certainly `is_evaluated`.
    pub(crate) fn is_integer_constant(self, mut at: ExprRef, is_evaluated: bool) -> bool {
        // A chain of operators may be too long for recursion.
        while let Expr::Binary(op, left, right) = *self.ast.expr(at) {
            let is_lazy = matches!(op, Binary::And | Binary::Or);
            if !self.is_integer_constant(right, is_evaluated && !is_lazy) {
                return false;
            }
            at = left;
        }
        if self.chosen(at) != at {
            return self.is_integer_constant(self.chosen(at), is_evaluated);
        }
        let is_constant = |operand: ExprRef| self.is_integer_constant(operand, is_evaluated);
        let is_call_of = |at: ExprRef, prefix: &str| {
            let Expr::Call(callee, _) = *self.ast.expr(at) else { return false };
            matches!(self.ast.expr(callee), Expr::Ident(name) if name.starts_with(prefix))
        };
        let ty = self.type_of(at);
        match *self.ast.expr(at) {
            _ if ty.is_float() || ty.is_pointer_like() => false,
            Expr::Cast(_, operand) if matches!(self.ast.expr(operand), Expr::Number(_)) => true,
            Expr::Cast(_, operand) | Expr::Unary(_, operand) => is_constant(operand),
            // Compilers ignore the other arm then.
            Expr::Cond(test, Some(yes), no) if is_call_of(test, "__builtin_constant_p") => {
                self.truth(test).is_none_or(|holds| is_constant(if holds { yes } else { no }))
            }
            Expr::Cond(test, yes, no) => {
                let mut arms = yes.into_iter().chain([no]);
                is_constant(test) && arms.all(|arm| self.is_integer_constant(arm, false))
            }
            Expr::Comma(ref parts) => !is_evaluated && parts.iter().copied().all(is_constant),
            Expr::SizeofValue(operand) if matches!(self.type_of(operand), Type::Unknown(_)) => true,
            Expr::Call(_, ref args) if is_call_of(at, "__builtin_") => {
                is_call_of(at, "__builtin_constant_p")
                    || self.evaluate(at).is_some()
                    || args.iter().copied().all(is_constant)
            }
            _ => self.evaluate(at).is_some(),
        }
    }

    fn named_scalar(self, at: ExprRef) -> Option<Constant> {
        if self.tables.constants.is_empty() {
            return None;
        }
        let (constant, offset) = self.named_part(at)?;
        self.type_of(at).storage(self.machine())?;
        Some(constant.0.iter().find(|scalar| scalar.offset == offset)?.value)
    }

    /// The `constexpr` object that an expression is a part of, with the offset of the part.
    fn named_part(self, at: ExprRef) -> Option<(&'a NamedConstant, u64)> {
        match *self.ast.expr(at) {
            Expr::Member { object, field, arrow: false } => {
                let (constant, offset) = self.named_part(object)?;
                Some((constant, offset + self.member_offset(&self.type_of(object), field)?.0))
            }
            _ => Some((self.tables.constants.get(&self.resolve(at)?)?, 0)),
        }
    }

    /// The byte offset and the type of a member that is no bit-field.
    fn member_offset(self, record: &Type, field: &str) -> Option<(u64, &'a Type)> {
        let Type::Record(index) = *record else { return None };
        self.records[index].layout?;
        let (bit, member) = find_member(self.records, index, field)?;
        member.width.is_none().then_some((bit / 8, &member.ty))
    }

    fn size(self, ty: &Type) -> Option<i128> {
        Some(size_align(ty, self.records, self.machine())?.0.into())
    }

    /// The constant value of the expression `at` after conversion to the type `to`; `None` if that
    /// value is not known.
    pub(crate) fn converted(self, at: ExprRef, to: &Type) -> Option<Constant> {
        self.convert(self.evaluate(at)?, &self.value_type(at), to)
    }

    pub(crate) fn evaluate(self, at: ExprRef) -> Option<Constant> {
        let (at, machine) = (self.chosen(at), self.machine());
        if let Some(value) = self.named_scalar(at) {
            return Some(value);
        }
        let integer = match *self.ast.expr(at) {
            Expr::Number(text) => match literals::number(text, machine)? {
                Number::Int(value, _) | Number::BitPrecise(value, Type::BitInt(_)) => value,
                Number::Float(bits, ty) => return Constant::from_bits(bits, &ty),
                Number::BitPrecise(..) | Number::Imaginary(_) => return None,
            },
            Expr::Char(text) => {
                let (value, ty) = literals::character(text, machine)?;
                wrap(value, ty.integer()?)
            }
            _ if self.is_lvalue(at) => {
                let decays = matches!(self.type_of(at), Type::Array(..) | Type::Function(_));
                return if decays { self.address(at) } else { None };
            }
            Expr::Ident(name) => match self.referent(at) {
                Some(Declaration { kind: DeclarationKind::Enumerator(value), .. }) => (*value)?,
                Some(_) => return None,
                None => predefined_constant(name, machine)?.0,
            },
            Expr::Unary(op, operand) => return self.unary(op, operand, &self.type_of(at)),
            Expr::Binary(..) => return self.binary_chain(at),
            Expr::Cond(premise, None, conclusion) if self.is_implication(premise, conclusion) => {
                (!self.truth(premise)? || self.truth(conclusion)?).into()
            }
            Expr::Cond(condition, yes, no) => {
                let arm = if self.truth(condition)? { yes.unwrap_or(condition) } else { no };
                return self.converted(arm, &self.type_of(at));
            }
            Expr::Cast(_, operand) => return self.converted(operand, &self.type_of(at)),
            Expr::Call(callee, ref args) => return self.builtin_value(at, callee, args),
            Expr::SizeofValue(operand) => self.size(&self.sized_type(operand))?,
            Expr::SizeofType(_) => self.size(&self.written_type(at)?.ty)?,
            Expr::AlignofType(_) | Expr::AlignofValue(_) => self.alignment_of(at)?.into(),
            Expr::Offsetof(_, ref path) => self.offset_of(&self.written_type(at)?.ty, path)?,
            Expr::Query(query, _) => query_value(query, &self.written_type(at)?.ty)?,
            _ => return None,
        };
        Some(Constant::Int(integer))
    }

    /// The type of an operand of `sizeof`.
    pub fn sized_type(self, operand: ExprRef) -> Type {
        match self.observed_type(operand) {
            // On x86-64, a parameter of this type is a pointer.
            ty @ Type::VaList if matches!(self.ast.expr(operand), Expr::Ident(_)) => {
                Type::Unknown(ty.describe())
            }
            ty => ty,
        }
    }

    /// The value of the expression `at`, which is `_Alignof(T)` or GNU's `__alignof__`; the latter
    /// gives the preferred alignment. `None` if the value is not known, as for an lvalue other than
    /// a variable, whose alignment depends on how it is reached.
    fn alignment_of(self, at: ExprRef) -> Option<u64> {
        let machine = self.machine();
        let Expr::AlignofValue(operand) = *self.ast.expr(at) else {
            let written = self.written_type(at)?;
            let is_atomic = written.spelling.qualifiers().atomic;
            let found = alignment(&written.ty, is_atomic, self.records, machine)?;
            let is_gnu = self.text()[self.ast.expr_range(at).0 as usize..].starts_with("__alignof");
            return Some(if is_gnu { found.preferred } else { found.required });
        };
        let operand = self.chosen(operand);
        let (ty, is_atomic) =
            (self.observed_type(operand), self.spelling_of(operand).qualifiers().atomic);
        let natural = alignment(&ty, is_atomic, self.records, machine)?.preferred;
        let Some(id) = self.resolve(operand) else {
            return (!self.is_lvalue(operand)).then_some(natural);
        };
        // A compiler has not yet seen what a later declaration requests.
        let mut offsets = self.history(id).map(|id| self.declaration(id).at);
        let here = self.ast.expr_range(at).0;
        if offsets.any(|offset| offset > here && self.ast.alignments.contains_key(&offset)) {
            return None;
        }
        match self.tables.alignments.get(&id) {
            Some(requested) => requested.filter(|&bytes| bytes >= natural),
            None => (!matches!(ty, Type::Function(_))).then_some(natural),
        }
    }

    fn offset_of(self, whole: &Type, path: &[Designator<'_>]) -> Option<i128> {
        let (mut offset, mut ty) = (0i128, whole.clone());
        for step in path {
            let (bytes, part) = match (*step, &ty) {
                (Designator::Field(field), _) => {
                    let (bytes, part) = self.member_offset(&ty, field)?;
                    (bytes.into(), part)
                }
                (Designator::Index(index, None), Type::Array(element, _)) => {
                    (self.constant_value(index)?.checked_mul(self.size(element)?)?, &**element)
                }
                (Designator::Index(..), _) => return None,
            };
            (offset, ty) = (offset.checked_add(bytes)?, part.clone());
        }
        Some(wrap(offset, self.machine().size_type()))
    }

    /// The address of the lvalue `at` as a constant, as for `a[2].m`; `None` if the address is not
    /// constant.
    fn address(self, at: ExprRef) -> Option<Constant> {
        let at = self.chosen(at);
        let address = match *self.ast.expr(at) {
            Expr::Ident(_) => Constant::Address(Base::Declared(self.resolve(at)?), 0),
            Expr::Str(_) => Constant::Address(Base::StringLiteral(at), 0),
            Expr::Unary(Unary::Deref, pointer) => self.evaluate(pointer)?,
            Expr::Index(pointer, index) if self.type_of(pointer).is_pointer_like() => {
                let bytes = self.constant_value(index)?.checked_mul(self.size(&self.type_of(at))?);
                self.evaluate(pointer)?.displaced(bytes?)?
            }
            Expr::Member { object, field, arrow } => {
                let start = if arrow { self.evaluate(object) } else { self.address(object) };
                let (offset, _) = self.member_offset(&self.accessed_type(object, arrow), field)?;
                start?.displaced(offset.into())?
            }
            _ => return None,
        };
        Some(self.as_pointer(address))
    }

    fn as_pointer(self, value: Constant) -> Constant {
        match value {
            Constant::Int(address) => Constant::Int(wrap(address, self.machine().size_type())),
            _ => value,
        }
    }

    pub(crate) fn convert(self, value: Constant, from: &Type, to: &Type) -> Option<Constant> {
        let machine = self.machine();
        let is_huge = |value: i128| value < 0 && *from == Type::Int128 { signed: false };
        Some(match (value, to) {
            (_, Type::Bool) => Constant::Int(value.truth()?.into()),
            (Constant::Int(_) | Constant::Address(..), Type::Pointer(_)) => self.as_pointer(value),
            (Constant::Int(value), Type::Float(..)) if !is_huge(value) => match to.format()? {
                FloatTy::F32 => Constant::Float((value as f32).into()),
                FloatTy::F64 => Constant::Float(value as f64),
            },
            (Constant::Float(value), Type::Float(..)) => rounded(value, to)?,
            (Constant::Float(value), _) => {
                let (whole, ty) = (value as i128, to.integer()?);
                let fits = value.abs() < 1e38 && wrap(whole, ty) == whole;
                (fits && (ty.signed || whole >= 0)).then_some(Constant::Int(whole))?
            }
            // gcc sign-extends pointers to wider integers.
            (Constant::Int(address), _) if matches!(from, Type::Pointer(_)) => {
                let signed = wrap(address, IntTy { signed: true, ..machine.size_type() });
                Constant::Int(wrap(signed, to.integer()?))
            }
            (Constant::Int(value), _) => Constant::Int(wrap(value, to.integer()?)),
            (Constant::Address(..), _) => return None,
        })
    }

    fn unary(self, op: Unary, operand: ExprRef, ty: &Type) -> Option<Constant> {
        let integer = |value| Some(Constant::Int(wrap(value, ty.integer()?)));
        match op {
            Unary::AddrOf => self.address(operand),
            Unary::Not => integer((!self.truth(operand)?).into()),
            Unary::Deref => None,
            Unary::Plus | Unary::Neg | Unary::BitNot => match (op, self.evaluate(operand)?) {
                (Unary::Plus, value) => Some(value),
                (Unary::Neg, Constant::Float(value)) => Some(Constant::Float(-value)),
                (Unary::Neg, Constant::Int(value)) => integer(value.wrapping_neg()),
                (_, Constant::Int(value)) => integer(!value),
                _ => None,
            },
        }
    }

    /// Evaluates a chain of left-nested operators, which may be too long for recursion.
    fn binary_chain(self, at: ExprRef) -> Option<Constant> {
        let (mut chain, mut first) = (Vec::new(), at);
        while let Expr::Binary(op, left, right) = *self.ast.expr(first) {
            chain.push((first, op, left, right));
            first = left;
        }
        let mut value = self.evaluate(first)?;
        for (at, op, left, right) in chain.into_iter().rev() {
            value = match op {
                Binary::And => Constant::Int((value.truth()? && self.truth(right)?).into()),
                Binary::Or => Constant::Int((value.truth()? || self.truth(right)?).into()),
                _ => {
                    let types = [left, right].map(|operand| self.value_type(operand));
                    self.binary(op, [value, self.evaluate(right)?], &types, &self.type_of(at))?
                }
            };
        }
        Some(value)
    }

    fn binary(
        self,
        op: Binary,
        values: [Constant; 2],
        types: &[Type; 2],
        result: &Type,
    ) -> Option<Constant> {
        let machine = self.machine();
        match (op, values, types) {
            (Binary::Add, [pointer, Constant::Int(count)], [Type::Pointer(to), _])
            | (Binary::Add, [Constant::Int(count), pointer], [_, Type::Pointer(to)]) => {
                Some(self.as_pointer(pointer.displaced(count.checked_mul(self.size(to)?)?)?))
            }
            (Binary::Sub, _, [Type::Pointer(to), Type::Pointer(_)]) => {
                let [left, right] = offsets_in_one_object(values)?;
                let bytes = wrap(left - right, result.integer()?);
                Some(Constant::Int(bytes.checked_div(self.size(to)?)?))
            }
            (Binary::Sub, [pointer, Constant::Int(count)], [Type::Pointer(to), _]) => {
                Some(self.as_pointer(pointer.displaced(count.checked_mul(-self.size(to)?)?)?))
            }
            (_, _, [Type::Pointer(_), _] | [_, Type::Pointer(_)]) => {
                let [left, right] = offsets_in_one_object(values.map(|one| self.as_pointer(one)))?;
                compare(op, left, right)
            }
            (Binary::Shl | Binary::Shr, [Constant::Int(left), Constant::Int(right)], _) => {
                integer_operator(op, left, right, result.integer()?)
            }
            _ => {
                let common = common_arithmetic(&types[0], &types[1], machine)?;
                let [left, right] = [0, 1].map(|at| self.convert(values[at], &types[at], &common));
                match (left?, right?) {
                    (Constant::Int(left), Constant::Int(right)) => {
                        integer_operator(op, left, right, common.integer()?)
                    }
                    (Constant::Float(left), Constant::Float(right)) => {
                        float_operator(op, left, right, &common)
                    }
                    _ => None,
                }
            }
        }
    }
}

/// The value of `_Countof`, or of `_Maxof` or `_Minof` for an integer type of up to 64 bits.
fn query_value(query: Query, ty: &Type) -> Option<i128> {
    let range = match (query, ty) {
        (Query::Count, Type::Array(_, length)) => return length.map(i128::from),
        (Query::Count, _) => return None,
        (_, Type::Bool) => IntTy { bits: 1, signed: false },
        _ => ty.integer().filter(|range| range.bits <= 64)?,
    };
    Some(if query == Query::Max { range.max() } else { range.min() })
}

/// Wraps `value` into the range of `ty`, modulo 2 to the power of its width. A value of a 128-bit
/// type is returned unchanged.
fn wrap(value: i128, ty: IntTy) -> i128 {
    if ty.bits == 128 { value } else { ty.wrap(value) }
}

/// Rounds `value` to the floating type `ty`. For the basic operators, rounding first to `double`
/// still gives the nearest `float` (Figueroa, 1995). `None` for a type without a supported format,
/// and for a NaN, whose bits depend on the target.
fn rounded(value: f64, ty: &Type) -> Option<Constant> {
    let value = if ty.format()? == FloatTy::F32 { (value as f32).into() } else { value };
    (!value.is_nan()).then_some(Constant::Float(value))
}

fn offsets_in_one_object(pointers: [Constant; 2]) -> Option<[i128; 2]> {
    match pointers {
        [Constant::Int(left), Constant::Int(right)] => Some([left, right]),
        [Constant::Address(one, left), Constant::Address(other, right)] if one == other => {
            Some([left, right])
        }
        _ => None,
    }
}

/// The result of a comparison; `None` for other operators.
fn compare<T: PartialOrd>(op: Binary, left: T, right: T) -> Option<Constant> {
    let holds = match op {
        Binary::Lt => left < right,
        Binary::Le => left <= right,
        Binary::Gt => left > right,
        Binary::Ge => left >= right,
        Binary::Eq => left == right,
        Binary::Ne => left != right,
        _ => return None,
    };
    Some(Constant::Int(holds.into()))
}

fn float_operator(op: Binary, left: f64, right: f64, ty: &Type) -> Option<Constant> {
    match op {
        Binary::Add => rounded(left + right, ty),
        Binary::Sub => rounded(left - right, ty),
        Binary::Mul => rounded(left * right, ty),
        Binary::Div => rounded(left / right, ty),
        _ => compare(op, left, right),
    }
}

/// Evaluates `left op right` in the integer type `ty`, wrapping on overflow. `None` for a division
/// by 0, and for a shift by a negative count or by at least the width.
fn integer_operator(op: Binary, left: i128, right: i128, ty: IntTy) -> Option<Constant> {
    let (unsigned_left, unsigned_right) = (left.cast_unsigned(), right.cast_unsigned());
    let distance = u32::try_from(right).ok().filter(|&distance| distance < ty.bits);
    let value = match op {
        Binary::Add => left.wrapping_add(right),
        Binary::Sub => left.wrapping_sub(right),
        Binary::Mul => left.wrapping_mul(right),
        Binary::BitAnd => left & right,
        Binary::BitOr => left | right,
        Binary::BitXor => left ^ right,
        Binary::Shl => left << distance?,
        Binary::Shr if ty.signed => left >> distance?,
        Binary::Div if ty.signed => left.checked_div(right)?,
        Binary::Rem if ty.signed => left.checked_rem(right)?,
        Binary::Shr => (unsigned_left >> distance?).cast_signed(),
        Binary::Div => unsigned_left.checked_div(unsigned_right)?.cast_signed(),
        Binary::Rem => unsigned_left.checked_rem(unsigned_right)?.cast_signed(),
        _ if ty.signed => return compare(op, left, right),
        _ => return compare(op, unsigned_left, unsigned_right),
    };
    Some(Constant::Int(wrap(value, ty)))
}
