// SPDX-License-Identifier: Apache-2.0
//! The builtins that construct, classify or permute values of any arithmetic type.

use crate::ast::Expr;
use crate::lower::call::Call;
use crate::lower::{Lower, Val};
use crate::types::Type;

const INFINITY: u128 = 0x7fff_8000_0000_0000_0000;
const QUIET: u128 = 1 << 62;

impl<'a> Lower<'a> {
    /// Lowers a call of one of these builtins; `None` for other functions.
    pub(in crate::lower) fn multiword_builtin(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, args, range, .. } = *call;
        let result = match (name.strip_prefix("__builtin_")?, args) {
            ("infl" | "huge_vall", []) => Some(self.extended_constant(INFINITY, range)),
            ("nanl", [payload]) if matches!(self.ast().expr(*payload), Expr::Str("\"\"")) => {
                Some(self.extended_constant(INFINITY | QUIET, range))
            }
            ("complex", [_, _]) => {
                let values = self.values(call, &[]);
                let element = Some(values[0].ty()).filter(Type::is_float);
                element.map(|ty| self.value_of_elements(values, &Type::Complex(ty.into()), range))
            }
            ("shuffle", _) => {
                let values = self.values(call, &[]);
                self.shuffle(values, range)
            }
            ("classify_type", [arg]) => {
                // The values of GCC's `enum type_class`, after the default argument promotions.
                let class = match self.type_of(*arg).decayed() {
                    Type::Bool | Type::Int(_) | Type::Int128 { .. } => Some(1),
                    Type::Pointer(_) => Some(5),
                    Type::Float(..) => Some(8),
                    Type::Complex(_) => Some(9),
                    Type::Record(index) => Some(12 + i128::from(self.records[index].union)),
                    _ => None,
                };
                class.map(|class| self.constant(class, Type::INT))
            }
            _ => return None,
        };
        Some(result.unwrap_or_else(|| {
            self.unsupported_value(format!("call of '{name}' with operands of these types"), range)
        }))
    }
}
