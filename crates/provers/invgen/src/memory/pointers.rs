// SPDX-License-Identifier: Apache-2.0
//! Heuristically resolves addresses to array elements, following pointer assignments.

use std::collections::BTreeSet;

use cfa::{ExprId, Program, VarId};
use num_integer::gcd;
use rustc_hash::FxHashMap;

use crate::memory::address::{Address, Base, Bytes, Cursor, Index};
use crate::syntax::single_assignment_variables;

/// An address decomposed as an array element: `base + offset + stride * index`.
pub(crate) struct Access {
    pub(crate) base: Base,
    /// The offset of the first element from the base, in bytes.
    pub(super) offset: i128,
    pub(super) stride: i128,
    pub(crate) index: Index,
    /// The number of elements of a declared array.
    pub(super) length: Option<i128>,
}

impl Access {
    /// Reads an address as an array element; `None` if the address has no index.
    fn new(program: &Program, Address { base, offset }: Address) -> Option<Self> {
        let Bytes { constant, scaled: mut parts } = offset;
        let stride = parts.iter().fold(0, |all, part| gcd(all, part.factor));
        if stride == 0 {
            return None;
        }
        parts.iter_mut().for_each(|part| part.factor /= stride);
        Some(Access {
            base,
            offset: constant.rem_euclid(stride),
            stride,
            index: Index { constant: constant.div_euclid(stride), parts, cursor: None },
            length: base.length(program, stride),
        })
    }
}

/// The definitions of all pointer-sized variables.
pub(crate) struct Pointers {
    set: FxHashMap<VarId, Vec<ExprId>>,
    /// The variables that are assigned once.
    single_assignment: BTreeSet<VarId>,
}

/// The maximum length of a chain of pointer copies.
const FOLLOWED: usize = 6;

impl Pointers {
    /// Collects the definitions in a program.
    pub(crate) fn of(program: &Program) -> Self {
        let mut set: FxHashMap<VarId, Vec<ExprId>> = FxHashMap::default();
        let bits = program.machine.size_type().bits;
        for (var, value) in program.assigned().filter(|(var, _)| program.var(*var).ty.bits == bits)
        {
            let values = set.entry(var).or_default();
            if !values.contains(&value) {
                values.push(value);
            }
        }
        Self { set, single_assignment: single_assignment_variables(program) }
    }

    /// The array element that an address presumably refers to.
    pub(crate) fn access(&self, program: &Program, addr: ExprId) -> Option<Access> {
        let address = Address::of(program, addr)?;
        if let Base::Pointer(pointer) = address.base
            && address.offset.scaled.is_empty()
        {
            let more = address.offset.constant;
            let element = self.element(program, pointer, more);
            return element.or_else(|| self.cursor(program, pointer, more));
        }
        Access::new(program, address)
    }

    fn values(&self, pointer: VarId) -> &[ExprId] {
        self.set.get(&pointer).map_or(&[], |values| &values[..])
    }

    /// Resolves `pointer + more` after a definition like `p = &a[i]`.
    fn element(&self, program: &Program, mut pointer: VarId, mut more: i128) -> Option<Access> {
        for _ in 0..FOLLOWED {
            let &[value, ..] = self.values(pointer) else { return None };
            let mut address = Address::of(program, value)?;
            address.offset.constant += more;
            match address.base {
                // A self-increment indicates a cursor.
                Base::Pointer(next) if next == pointer => return None,
                Base::Pointer(next) if address.offset.scaled.is_empty() => {
                    (pointer, more) = (next, address.offset.constant)
                }
                Base::Pointer(_) | Base::Object(_) => return Access::new(program, address),
            }
        }
        None
    }

    /// Resolves `pointer + more` for a pointer that advances, as in `p++`.
    fn cursor(&self, program: &Program, pointer: VarId, more: i128) -> Option<Access> {
        let mut vars = vec![pointer];
        let (mut bases, mut stride, mut next) = (BTreeSet::new(), 0, 0);
        while let Some(&var) = vars.get(next) {
            next += 1;
            let values = self.values(var);
            if values.is_empty() || var != pointer && self.single_assignment.contains(&var) {
                bases.insert(Base::Pointer(var));
                continue;
            }
            for &value in values {
                let Address { base, offset } = Address::of(program, value)?;
                match base {
                    _ if !offset.scaled.is_empty() => return None,
                    Base::Object(_) => _ = bases.insert(base),
                    Base::Pointer(from) => {
                        stride = gcd(stride, offset.constant);
                        if !vars.contains(&from) {
                            vars.push(from);
                        }
                    }
                }
            }
            if vars.len() > FOLLOWED {
                return None;
            }
        }
        let mut bases = bases.into_iter();
        let (Some(base), None) = (bases.next(), bases.next()) else { return None };
        if stride == 0 {
            return None;
        }
        let length = base.length(program, stride);
        let cursor = Some(Cursor { pointer, base, stride });
        let index = Index { constant: more.div_euclid(stride), parts: Vec::new(), cursor };
        Some(Access { base, offset: more.rem_euclid(stride), stride, index, length })
    }
}
