// SPDX-License-Identifier: Apache-2.0
//! C types and conversions (C11 6.3.1).
//!
//! The CFA represents pointers and floating-point values as unsigned integers of the same width.
//! Aggregates are laid out by `layout`.

use std::rc::Rc;

use c_syntax::ast::ExprRef;
use cfa::MachineModel;
use cfa::ir::{FloatTy, IntTy};

/// A C type after removal of typedefs and qualifiers; enumerations are integers.
#[derive(Clone, PartialEq, Debug)]
pub enum Type {
    /// `void`.
    Void,
    /// `_Bool`.
    Bool,
    /// An integer type of up to 64 bits.
    Int(IntTy),
    /// `_BitInt` of up to 64 bits, with its exact width. For gcc, also the type of the value of a
    /// bit-field that is wider than `int`.
    BitInt(IntTy),
    /// A floating-point type, as (size, alignment) in bytes.
    Float(u64, u64),
    /// `__int128`.
    Int128 {
        /// Whether the type is signed.
        signed: bool,
    },
    /// A complex type, with the real type of its parts.
    Complex(Rc<Type>),
    /// A vector of GNU C, with the number of its elements.
    Vector(Rc<Type>, u64),
    /// A pointer, with the type of its target.
    Pointer(Rc<Type>),
    /// An array, with its length if complete.
    Array(Rc<Type>, Option<u64>),
    /// An array whose length is not a known constant, with the expression that gives it.
    Vla(Rc<Type>, ExprRef),
    /// A structure or union, by its index in the table of records.
    Record(usize),
    /// A function.
    Function(Rc<FunctionType>),
    /// `va_list`: the address of the next variable argument in the array of its call.
    VaList,
    /// A type that is not modelled, such as `_Float128`.
    Unknown(&'static str),
}

/// The type of a function.
#[derive(Clone, PartialEq, Debug)]
pub struct FunctionType {
    /// The result type.
    pub ret: Type,
    /// The parameter types, after the adjustment of arrays and functions.
    pub params: Vec<Type>,
    /// Whether the function has no prototype: `f()`.
    pub unspecified: bool,
    /// Whether the parameters end with `...`.
    pub variadic: bool,
}

impl FunctionType {
    /// The type of a function that returns `ret` and has no prototype, as in `int f();`.
    pub fn unprototyped(ret: Type) -> Self {
        Self { ret, params: Vec::new(), unspecified: true, variadic: false }
    }
}

/// The integer type of this width and signedness.
pub const fn int(bits: u32, signed: bool) -> Type {
    if bits == 128 { Type::Int128 { signed } } else { Type::Int(IntTy { bits, signed }) }
}

/// The name of the [`Type::Unknown`] of a `long double` that has a size, but no arithmetic.
pub(crate) const WIDE_LONG_DOUBLE: &str = "128-bit long double value";

/// The format of `double`.
pub fn double_format(machine: MachineModel) -> FloatTy {
    if machine.double_bits == 32 { FloatTy::F32 } else { FloatTy::F64 }
}

impl Type {
    /// The target's type `int`.
    pub fn int(machine: MachineModel) -> Type {
        Type::Int(machine.int())
    }

    /// The integer type of the CFA variable that holds a value of this type; pointers and
    /// floating-point values are held as their bits. `None` if no single variable can hold the
    /// value, as for records, arrays and multiword types.
    pub fn storage(&self, machine: MachineModel) -> Option<IntTy> {
        match self {
            Type::Bool => Some(IntTy { bits: 8, signed: false }),
            Type::Int(ty) => Some(*ty),
            Type::BitInt(ty) => Some(IntTy { bits: ty.bits.next_power_of_two().max(8), ..*ty }),
            Type::Float(..) => self.format().map(FloatTy::bits),
            // gcc compares pointers as unsigned integers.
            Type::Pointer(_) | Type::VaList => Some(machine.size_type()),
            _ => None,
        }
    }

    /// The type after the conversion of arrays and functions to pointers (C11 6.3.2.1).
    pub fn decayed(&self) -> Type {
        match self {
            Type::Array(element, _) | Type::Vla(element, _) => Type::Pointer(element.clone()),
            Type::Function(_) => Type::Pointer(self.clone().into()),
            other => other.clone(),
        }
    }

    /// The element type below all array dimensions, such as `int` for `int[2][3]`. A type that is
    /// no array is returned as it is.
    pub fn innermost_element(&self) -> &Type {
        match self {
            Type::Array(element, _) | Type::Vla(element, _) => element.innermost_element(),
            ty => ty,
        }
    }

    /// Whether this is a real floating type.
    pub fn is_float(&self) -> bool {
        matches!(self, Type::Float(..))
    }

    /// The width, of up to 128 bits, and the signedness of an integer type.
    pub fn integer(&self) -> Option<IntTy> {
        match *self {
            Type::Bool => Some(IntTy { bits: 8, signed: false }),
            Type::Int(ty) | Type::BitInt(ty) => Some(ty),
            Type::Int128 { signed } => Some(IntTy { bits: 128, signed }),
            _ => None,
        }
    }

    /// Whether this is a signed integer type.
    pub fn is_signed(&self) -> bool {
        self.integer().is_some_and(|ty| ty.signed)
    }

    /// Whether this is an integer type or a real floating type.
    pub fn is_real(&self) -> bool {
        self.is_float() || self.integer().is_some()
    }

    /// Whether this is an arithmetic or vector type that is stored like a structure of words.
    pub fn is_multiword(&self) -> bool {
        matches!(
            self,
            Type::Int128 { .. } | Type::Float(10.., _) | Type::Complex(_) | Type::Vector(..)
        )
    }

    /// The type and number of the elements of a complex or vector type.
    pub fn elements(&self) -> Option<(&Type, u64)> {
        match self {
            Type::Complex(element) => Some((element, 2)),
            Type::Vector(element, count) => Some((element, *count)),
            _ => None,
        }
    }

    /// `long double`. Of the formats that are wider than `double`, only that of x87 is modelled.
    pub fn long_double(machine: MachineModel) -> Type {
        let cfa::Extent { size, align } = machine.long_double;
        match machine.long_double_digits {
            ..=64 => Type::Float(size.into(), align.into()),
            _ => Type::Unknown(WIDE_LONG_DOUBLE),
        }
    }

    /// The target's type `double`, which has only 32 bits on some targets.
    pub fn double(machine: MachineModel) -> Type {
        Type::of_format(double_format(machine), machine)
    }

    /// The format of `float` and `double`; the CFA has none for `long double`.
    pub fn format(&self) -> Option<FloatTy> {
        match self {
            Type::Float(4, _) => Some(FloatTy::F32),
            Type::Float(8, _) => Some(FloatTy::F64),
            _ => None,
        }
    }

    /// The C type of a floating-point format.
    pub fn of_format(format: FloatTy, machine: MachineModel) -> Type {
        let size = u64::from(format.bits().bits / 8);
        Type::Float(size, machine.align_of(size))
    }

    /// Whether the type is derived from a variable-length array.
    pub fn is_variably_modified(&self) -> bool {
        match self {
            Type::Vla(..) => true,
            Type::Array(inner, _) | Type::Pointer(inner) => inner.is_variably_modified(),
            _ => false,
        }
    }

    /// Whether this is an array with a variable length in any dimension.
    pub fn has_variable_size(&self) -> bool {
        match self {
            Type::Vla(..) => true,
            Type::Array(element, _) => element.has_variable_size(),
            _ => false,
        }
    }

    /// Whether this is a pointer or decays to one.
    pub fn is_pointer_like(&self) -> bool {
        matches!(self, Type::Pointer(_) | Type::Array(..) | Type::Vla(..) | Type::Function(_))
    }

    /// Describes the type for diagnostics.
    pub fn describe(&self) -> &'static str {
        match self {
            Type::Void => "void value",
            Type::Bool | Type::Int(_) | Type::BitInt(_) => "integer value",
            Type::Float(4 | 8, _) => "floating-point value",
            Type::Float(..) => "long double value",
            Type::Int128 { .. } => "128-bit integer",
            Type::Complex(_) => "complex number",
            Type::Vector(..) => "vector",
            Type::Pointer(_) => "pointer",
            Type::Array(..) | Type::Vla(..) => "array",
            Type::Record(_) => "structure or union",
            Type::Function(_) => "function pointer",
            Type::VaList => "variable argument list",
            Type::Unknown(what) => what,
        }
    }
}

/// The integer promotions (C11 6.3.1.1).
pub fn promote(ty: IntTy, machine: MachineModel) -> IntTy {
    if ty.bits < machine.int_bits { machine.int() } else { ty }
}

/// The common type of the usual arithmetic conversions (C11 6.3.1.8). Types of equal width and
/// signedness, such as `long` and `long long` on LP64, behave alike, so ranks are widths.
pub fn common(left: IntTy, right: IntTy, machine: MachineModel) -> IntTy {
    common_promoted(promote(left, machine), promote(right, machine))
}

/// [`common`] for types that are already promoted.
pub fn common_promoted(left: IntTy, right: IntTy) -> IntTy {
    if left.bits == right.bits {
        IntTy { bits: left.bits, signed: left.signed && right.signed }
    } else if left.bits > right.bits {
        left
    } else {
        right
    }
}

/// The usual arithmetic conversions for all arithmetic and vector types. Returns `None` for other
/// types, and where GNU C does not document the result.
pub fn common_arithmetic(left: &Type, right: &Type, machine: MachineModel) -> Option<Type> {
    Some(match (left, right) {
        _ if left == right && left.is_multiword() => left.clone(),
        (vector @ Type::Vector(..), other) | (other, vector @ Type::Vector(..)) => {
            other.is_real().then(|| vector.clone())?
        }
        (Type::Complex(a), Type::Complex(b)) => Type::Complex(
            common_arithmetic(a, b, machine).filter(|ty| ty == &**a || ty == &**b)?.into(),
        ),
        (Type::Complex(part), real) | (real, Type::Complex(part)) => {
            Type::Complex(common_arithmetic(part, real, machine)?.into())
        }
        (Type::Float(a, _), Type::Float(b, _)) => if a < b { right } else { left }.clone(),
        (float @ Type::Float(..), other) | (other, float @ Type::Float(..)) => {
            other.is_real().then(|| float.clone())?
        }
        (Type::BitInt(a), Type::BitInt(b)) => Type::BitInt(common_promoted(*a, *b)),
        // A standard type outranks a bit-precise one of its width.
        (Type::BitInt(exact), other) | (other, Type::BitInt(exact)) => {
            let other = promote(other.integer()?, machine);
            let ty = common_promoted(*exact, other);
            if exact.bits > other.bits { Type::BitInt(ty) } else { int(ty.bits, ty.signed) }
        }
        _ => {
            let ty = common(left.integer()?, right.integer()?, machine);
            int(ty.bits, ty.signed)
        }
    })
}

/// The type `_BitInt(bits)`, if it is modelled.
pub(crate) fn bit_precise(bits: i128, signed: bool, machine: MachineModel) -> Type {
    match u32::try_from(bits) {
        _ if machine.architecture == cfa::Architecture::Avr => Type::Unknown("_BitInt on AVR"),
        Ok(bits @ 1..=64) if bits > 1 || !signed => Type::BitInt(IntTy { bits, signed }),
        Ok(1) => Type::Unknown("signed _BitInt of one bit"),
        _ => Type::Unknown("_BitInt of more than 64 bits"),
    }
}

/// The basic type that keywords such as `unsigned long`, `double` or `void` spell, in any order;
/// `None` for an unknown combination.
pub(crate) fn keyword_type(words: &[&str], machine: MachineModel) -> Option<Type> {
    let count = |word: &str| words.iter().filter(|w| **w == word).count();
    let has = |word: &str| count(word) > 0;
    let signed = !has("unsigned");
    if has("void") {
        return Some(Type::Void);
    }
    if has("_Bool") {
        return Some(Type::Bool);
    }
    if has("float") {
        return Some(Type::of_format(FloatTy::F32, machine));
    }
    if has("double") {
        return Some(if has("long") { Type::long_double(machine) } else { Type::double(machine) });
    }
    if has("__int128") {
        return Some(int(128, signed));
    }
    if words
        .iter()
        .any(|w| !matches!(*w, "char" | "int" | "short" | "long" | "signed" | "unsigned"))
    {
        return None;
    }
    let bits = match (has("char"), has("short"), count("long")) {
        (true, false, 0) => 8,
        (false, true, 0) => 16,
        (false, false, 0) => machine.int_bits,
        (false, false, 1) => machine.long_bits,
        (false, false, 2) => 64,
        _ => return None,
    };
    Some(int(bits, signed))
}

/// The type of a name that is known without a declaration, such as `size_t` or `uint8_t`; `None`
/// for other names. A typedef of the program takes precedence.
pub fn named_type(name: &str, machine: MachineModel) -> Option<Type> {
    let word = machine.pointer_bits;
    Some(match name {
        "bool" => Type::Bool,
        "__CPROVER_bool" => Type::Bool,
        "__CPROVER_ssize_t" => int(word, true),
        "size_t" | "uintptr_t" | "__CPROVER_size_t" => int(word, false),
        "ssize_t" | "ptrdiff_t" | "intptr_t" => int(word, true),
        "int8_t" => int(8, true),
        "int16_t" => int(16, true),
        "int32_t" => int(32, true),
        "int64_t" => int(64, true),
        "uint8_t" | "char8_t" => int(8, false),
        "uint16_t" | "char16_t" => int(16, false),
        "uint32_t" | "char32_t" => int(32, false),
        "uint64_t" => int(64, false),
        "__int128" | "__int128_t" => int(128, true),
        "__uint128_t" => int(128, false),
        "_Float64x" | "__float80" if machine.long_double_digits == 64 => Type::long_double(machine),
        "_Float32" => Type::of_format(FloatTy::F32, machine),
        "_Float64" | "_Float32x" => Type::of_format(FloatTy::F64, machine),
        "__builtin_va_list" => Type::VaList,
        _ if name.starts_with("_Decimal") => Type::Unknown("decimal floating-point value"),
        _ if name.starts_with("_Float") || name.starts_with("__float") => {
            Type::Unknown("extended floating-point value")
        }
        "typeof" | "__typeof" | "__typeof__" => Type::Unknown("value of a typeof type"),
        _ => return None,
    })
}
