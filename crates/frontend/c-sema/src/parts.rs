// SPDX-License-Identifier: Apache-2.0
//! The scalar parts of an object, as lvalues that generated C code can assign.

use cfa::{MachineModel, Part, ScalarType};

use crate::layout::{Record, size_align};
use crate::types::Type;

/// Objects with more scalar parts than this are not listed.
const MAX_PARTS: usize = 64;

/// The scalar parts of the variable `name` as C lvalues that generated code can assign, such as
/// `s.a[1]`. Returns `None` if there are too many, if one cannot be assigned, or if the variable is
/// `in_memory` and has padding.
pub fn parts(
    name: &str,
    ty: &Type,
    in_memory: bool,
    records: &[Record],
    machine: MachineModel,
) -> Option<Vec<Part>> {
    let mut list = PartList { records, machine, in_memory, parts: Vec::new() };
    list.add(name, ty, 0)?;
    Some(list.parts)
}

struct PartList<'r> {
    records: &'r [Record],
    machine: MachineModel,
    in_memory: bool,
    parts: Vec<Part>,
}

impl PartList<'_> {
    /// Adds the scalar parts of the C lvalue `text`, which has the type `ty` and begins at the
    /// offset `bit` of the variable. `None` if the parts cannot be listed.
    fn add(&mut self, text: &str, ty: &Type, bit: u64) -> Option<()> {
        let Self { records, machine, in_memory, .. } = *self;
        let width = |ty: &Type| size_align(ty, records, machine)?.0.checked_mul(8);
        match ty {
            Type::Array(element, Some(length)) => {
                if *length > MAX_PARTS as u64 {
                    return None;
                }
                for at in 0..*length {
                    self.add(&format!("{text}[{at}]"), element, bit + at * width(element)?)?;
                }
            }
            Type::Record(index) => {
                let record = &records[*index];
                let mut padding = record.layout?.size * 8;
                if record.union {
                    return None;
                }
                for member in record.members.as_ref()? {
                    let bit = bit + member.bit;
                    match (&member.name, member.width) {
                        (Some(name), Some(width)) => {
                            let bits = bit..bit + u64::from(width);
                            self.parts.push(Part {
                                text: format!("{text}.{name}"),
                                ty: scalar(&member.ty)?,
                                bits,
                            });
                        }
                        (Some(name), None) => {
                            self.add(&format!("{text}.{name}"), &member.ty, bit)?;
                        }
                        (None, Some(_)) => continue,
                        (None, None) => self.add(text, &member.ty, bit)?,
                    }
                    padding -= match member.width {
                        Some(width) => width.into(),
                        None => width(&member.ty)?,
                    };
                }
                if in_memory && padding > 0 {
                    return None;
                }
            }
            // A `_Bool` in memory may hold any byte.
            Type::Bool if in_memory => return None,
            _ => self.parts.push(Part {
                text: text.to_owned(),
                ty: scalar(ty)?,
                bits: bit..bit + width(ty)?,
            }),
        }
        (self.parts.len() <= MAX_PARTS).then_some(())
    }
}

/// The type of a scalar that generated code can assign.
pub fn scalar(ty: &Type) -> Option<ScalarType> {
    Some(match ty {
        Type::Bool => ScalarType::Bool,
        Type::Int(ty) => ScalarType::Int(*ty),
        Type::Float(4, _) => ScalarType::Float,
        Type::Float(8, _) => ScalarType::Double,
        Type::Pointer(_) => ScalarType::Pointer,
        Type::BitInt(_) | Type::Int128 { .. } | Type::Complex(_) | Type::Vector(..) => return None,
        Type::Void | Type::Float(..) | Type::Array(..) | Type::Vla(..) => return None,
        Type::Record(_) | Type::Function(_) | Type::VaList | Type::Unknown(_) => return None,
    })
}
