// SPDX-License-Identifier: Apache-2.0
//! The result types of the builtins of gcc and clang, which no header declares, and the values of
//! those that constant expressions may call.

use c_spec::Fact;
use c_syntax::ast::{Binary, Expr, ExprRef};
use cfa::{FloatTy, MachineModel};
use itertools::Itertools;

use crate::compatibility::are_compatible;
use crate::constants::{Base, Constant};
use crate::layout::{non_atomic, size_align};
use crate::literals::string_of;
use crate::model::UnitModel;
use crate::types::{Type, int};

/// The builtins that count bits, without the suffix for the type of their operand.
const COUNTING: &str = "clz ctz clrsb ffs parity popcount";

/// Splits the name of a bit-counting builtin into its stem and the width of its operand: `clzll`
/// gives `("clz", Some(64))`. The width is `None` for the type-generic suffix `g`.
fn counting(name: &str, machine: MachineModel) -> Option<(&str, Option<u32>)> {
    let widths = [
        ("", Some(machine.int_bits)),
        ("l", Some(machine.long_bits)),
        ("ll", Some(64)),
        ("g", None),
    ];
    widths.into_iter().find_map(|(suffix, bits)| {
        Some((
            name.strip_suffix(suffix).filter(|stem| COUNTING.split_whitespace().contains(*stem))?,
            bits,
        ))
    })
}

/// The result type of `__builtin_NAME`, if it does not depend on the arguments.
fn fixed_type(name: &str, machine: MachineModel) -> Option<Type> {
    let is_real =
        |suffix| name.strip_suffix(suffix).is_some_and(|s| Fact::BuiltinReturnsDouble.holds_for(s));
    let mut sized = ["bswap", "bitreverse", "rotateleft", "rotateright"].into_iter();
    Some(match name {
        "expect" | "expect_with_probability" | "labs" => int(machine.long_bits, true),
        "llabs" => int(64, true),
        "strlen" | "object_size" | "dynamic_object_size" => Type::Int(machine.size_type()),
        "stdc_has_single_bit" => Type::Bool,
        _ if name.starts_with("stdc_") => int(machine.int_bits, false),
        _ if name.ends_with("_overflow") || name.ends_with("_overflow_p") => Type::Bool,
        _ if Fact::BuiltinReturnsInt.holds_for(name) || counting(name, machine).is_some() => {
            Type::int(machine)
        }
        _ if Fact::BuiltinReturnsPointer.holds_for(name) => Type::Pointer(Type::Void.into()),
        _ if Fact::BuiltinReturnsNothing.holds_for(name) => Type::Void,
        _ if is_real("") => Type::double(machine),
        _ if is_real("f") => Type::of_format(FloatTy::F32, machine),
        _ if is_real("l") => Type::long_double(machine),
        _ => match sized.find_map(|stem| name.strip_prefix(stem))? {
            bits @ ("8" | "16" | "32" | "64" | "128") => int(bits.parse().ok()?, false),
            _ => return None,
        },
    })
}

impl UnitModel<'_> {
    /// The result type of a call of a builtin.
    pub fn builtin_type(self, name: &str, args: &[ExprRef]) -> Option<Type> {
        let first = || Some(self.value_type(*args.first()?));
        let Some(name) = name.strip_prefix("__builtin_") else {
            return self.atomic_type(name, first());
        };
        match name {
            // The parser wraps the type in `sizeof`.
            "va_arg" | "convertvector" => Some(self.written_type(*args.get(1)?)?.ty.clone()),
            "assume" => Some(Type::Void),
            "counted_by_ref" => Some(self.count_reference_type(*args.first()?)),
            "complex" => Some(Type::Complex(first().filter(Type::is_float)?.into())),
            "shuffle" | "bswapg" | "bitreverseg" | "stdc_bit_floor" | "stdc_bit_ceil"
            | "stdc_rotate_left" | "stdc_rotate_right" => first(),
            // The headers for SSE initialise variables with these, without a cast.
            "ia32_shufps" | "ia32_shufpd" | "ia32_movsd" | "ia32_unpcklps" | "ia32_unpckhps"
            | "ia32_movhlps" | "ia32_movlhps" | "ia32_sqrtsd" | "ia32_cmpltsd" | "ia32_cmplesd"
            | "ia32_cmpnltsd" | "ia32_cmpnlesd" | "ia32_cvtpi2ps" => first(),
            "shufflevector" if args.len() > 2 => {
                let Type::Vector(element, _) = first()? else { return None };
                let ty = Type::Vector(element, args.len() as u64 - 2);
                (size_align(&ty, self.records, self.machine())?.0 <= 16).then_some(ty)
            }
            _ => fixed_type(name, self.machine()),
        }
    }

    /// The result type of an atomic builtin, given the type of its first argument.
    fn atomic_type(self, name: &str, first: Option<Type>) -> Option<Type> {
        let mut prefixes = ["__sync_", "__atomic_", "__c11_atomic_"].into_iter();
        let operation = prefixes.find_map(|prefix| name.strip_prefix(prefix))?;
        let object = || match first? {
            Type::Pointer(target) => Some(non_atomic(&target, self.records).clone()),
            _ => None,
        };
        match operation {
            "bool_compare_and_swap" | "test_and_set" | "is_lock_free" | "always_lock_free" => {
                Some(Type::Bool)
            }
            _ if operation.starts_with("compare_exchange") => Some(Type::Bool),
            "val_compare_and_swap" | "lock_test_and_set" | "load_n" | "exchange_n" => object(),
            "load" | "exchange" if name.starts_with("__c11") => object(),
            _ if operation.starts_with("fetch_") || operation.ends_with("_fetch") => object(),
            "load" | "exchange" | "store" | "store_n" | "init" | "clear" | "lock_release"
            | "synchronize" | "thread_fence" | "signal_fence" => Some(Type::Void),
            _ => None,
        }
    }

    /// The value of the call `at`, if its callee is a builtin that the compiler evaluates.
    pub(crate) fn builtin_value(
        self,
        at: ExprRef,
        callee: ExprRef,
        args: &[ExprRef],
    ) -> Option<Constant> {
        let Expr::Ident(name) = *self.ast.expr(callee) else { return None };
        let (name, machine) = (name.strip_prefix("__builtin_")?, self.machine());
        let value = match (name, args) {
            ("constant_p", &[operand]) => match self.evaluate(operand) {
                Some(Constant::Int(_) | Constant::Float(_)) => 1,
                Some(Constant::Address(Base::StringLiteral(_), 0)) => 1,
                None if self.may_be_simplified(operand) => return None,
                Some(Constant::Address(..)) | None => 0,
            },
            // The parser wraps the types in `sizeof`.
            ("types_compatible_p", &[left, right]) => {
                let [left, right] = [self.written_type(left)?, self.written_type(right)?];
                let [left, right] = [left, right].map(|one| (&one.ty, &one.spelling));
                are_compatible(left, right, machine)?.into()
            }
            ("classify_type", &[operand]) => self.type_class(operand)?,
            ("expect" | "expect_with_probability", &[value, ref hints @ ..]) => {
                hints.iter().try_for_each(|&hint| self.evaluate(hint).map(drop))?;
                return self.converted(value, &self.type_of(at));
            }
            ("inf" | "inff" | "huge_val" | "huge_valf", []) => {
                return Some(Constant::Float(f64::INFINITY));
            }
            ("strlen", &[operand]) => {
                let Expr::Str(text) = self.ast.expr(operand) else { return None };
                let (units, _) = string_of(text, self.options).filter(|(_, ty)| ty.bits == 8)?;
                units.iter().take_while(|&&unit| unit != 0).count() as i128
            }
            ("bswap16" | "bswap32" | "bswap64", &[operand]) => {
                let bits = self.type_of(at).integer()?.bits;
                (self.unsigned_operand(operand, bits)?.swap_bytes() >> (64 - bits)).into()
            }
            (_, &[operand]) => self.count_bits(name, operand)?.into(),
            _ => return None,
        };
        Some(Constant::Int(value))
    }

    /// Whether an expression has a part that only some compilers simplify to a constant, such as
    /// `v * 0`, `v - v` or `(1, 2)`.
    fn may_be_simplified(self, at: ExprRef) -> bool {
        let text = |at: ExprRef| {
            let (start, end) = self.ast.expr_range(at);
            self.text().get(start as usize..end as usize)
        };
        let mut open = vec![at];
        while let Some(at) = open.pop() {
            match *self.ast.expr(at) {
                Expr::Cast(_, operand) | Expr::Unary(_, operand) => open.push(operand),
                Expr::Cond(..) => return true,
                // clang takes the value of a `const` variable from its initialiser.
                Expr::Ident(_)
                    if self.options.dialect.compiler == cfa::Compiler::Clang
                        && self.referent(at).is_some_and(|variable| {
                            variable.initialiser.is_some()
                                && variable.spelling.qualifiers().constant
                        }) =>
                {
                    return true;
                }
                Expr::Comma(ref parts) if parts.iter().all(|&part| self.truth(part).is_some()) => {
                    return true;
                }
                Expr::Binary(op, left, right) if self.evaluate(at).is_none() => {
                    let has =
                        |truth| [left, right].map(|one| self.truth(one)).contains(&Some(truth));
                    match op {
                        Binary::Mul | Binary::BitAnd | Binary::And if has(false) => return true,
                        Binary::Or if has(true) => return true,
                        Binary::Add | Binary::Mul => {}
                        _ if text(left) == text(right) => return true,
                        Binary::Sub | Binary::BitXor | Binary::And | Binary::Or => {}
                        // The range of a type may decide it, as in `c < 256` or `v % 1`.
                        _ if has(true) || has(false) => return true,
                        _ => {}
                    }
                    open.extend([left, right]);
                }
                _ => {}
            }
        }
        false
    }

    /// The constant value of `operand` after conversion to an unsigned type of `bits` bits. `None`
    /// if the operand is not constant or `bits` exceeds 64.
    fn unsigned_operand(self, operand: ExprRef, bits: u32) -> Option<u64> {
        match self.converted(operand, &int(bits, false))? {
            Constant::Int(value) if bits <= 64 => u64::try_from(value).ok(),
            _ => None,
        }
    }

    fn count_bits(self, name: &str, operand: ExprRef) -> Option<u32> {
        let (stem, bits) = counting(name, self.machine())?;
        let bits = bits.or_else(|| Some(self.value_type(operand).integer()?.bits))?;
        Some(match (stem, self.unsigned_operand(operand, bits)?) {
            ("popcount", value) => value.count_ones(),
            ("parity", value) => value.count_ones() % 2,
            ("ffs", 0) => 0,
            ("ffs", value) => value.trailing_zeros() + 1,
            ("ctz", value @ 1..) => value.trailing_zeros(),
            ("clz", value @ 1..) => value.leading_zeros() - (64 - bits),
            _ => return None,
        })
    }

    /// The value of `__builtin_classify_type(operand)`: the number in gcc's `enum type_class` for
    /// the operand's type after the default argument promotions.
    fn type_class(self, operand: ExprRef) -> Option<i128> {
        Some(match self.type_of(operand).decayed() {
            Type::Bool | Type::Int(_) | Type::Int128 { .. } => 1,
            Type::Pointer(_) => 5,
            Type::Float(..) => 8,
            Type::Complex(_) => 9,
            Type::Record(index) => 12 + i128::from(self.records[index].union),
            Type::BitInt(_) => 18,
            _ => return None,
        })
    }
}
