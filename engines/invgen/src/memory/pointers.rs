// SPDX-License-Identifier: Apache-2.0
//! Heuristically resolves addresses to array elements, following pointer assignments.

use std::collections::BTreeSet;

use cfa::Program;
use cfa::ids::{ExprId, RegionId, VarId};
use cfa::ir::{Object, Op};
use num_integer::gcd;
use rustc_hash::FxHashMap;

use crate::memory::address::{Address, Base, Cursor, Index, object_at};
use crate::syntax::single_assignment_variables;

/// An address read as an array element.
pub(crate) struct Access {
    pub(crate) base: Base,
    /// The offset of the first element and the distance between elements, in bytes.
    pub(super) offset: i128,
    pub(super) stride: i128,
    pub(crate) index: Index,
    /// Its constant lengths.
    pub(super) lengths: Vec<i128>,
}

impl Access {
    fn new(parts: Address, object: Option<&Object>) -> Option<Self> {
        let stride = parts.scaled.iter().fold(0, |all, part| gcd(all, part.factor));
        if stride == 0 {
            return None;
        }
        let (base, rest, lengths) = match (&parts.pointers[..], object) {
            ([], Some(object)) => {
                let start = i128::from(object.addr);
                let length = i128::from(object.size) / stride;
                (Base::Address(start), parts.constant - start, vec![length])
            }
            (&[(pointer, _)], None) => (Base::Pointer(pointer), parts.constant, Vec::new()),
            _ => return None,
        };
        let mut parts = parts.scaled;
        parts.iter_mut().for_each(|part| part.factor /= stride);
        let index = Index { constant: rest.div_euclid(stride), parts, cursor: None };
        Some(Access { base, offset: rest.rem_euclid(stride), stride, index, lengths })
    }
}

/// The definitions of all pointer-sized variables.
pub(crate) struct Pointers {
    set: FxHashMap<VarId, Vec<ExprId>>,
    /// The variables that are assigned once.
    single_assignment: BTreeSet<VarId>,
    /// The variables that are derived from an object's address.
    certain: BTreeSet<VarId>,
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
        let certain = certain_pointers(program, &set);
        Self { set, single_assignment: single_assignment_variables(program), certain }
    }

    /// The array element that an address presumably refers to.
    pub(crate) fn access(
        &self,
        program: &Program,
        region: RegionId,
        addr: ExprId,
    ) -> Option<Access> {
        let (parts, object) = self.split(program, region, addr);
        match (&parts.pointers[..], &parts.scaled[..], object) {
            (&[(pointer, _)], [], None) => {
                let more = parts.constant;
                let element = self.element(program, region, pointer, more);
                element.or_else(|| self.cursor(program, region, pointer, more))
            }
            _ => Access::new(parts, object),
        }
    }

    fn split<'p>(
        &self,
        program: &'p Program,
        region: RegionId,
        addr: ExprId,
    ) -> (Address, Option<&'p Object>) {
        let mut parts = Address::of(program, addr);
        let object = object_at(program, region, parts.constant);
        if object.is_some() {
            // A variable added to an object's address is an index.
            parts.demote(|_| true);
        } else if parts.pointers.len() > 1 {
            // Indices into byte arrays are unscaled.
            parts.demote(|var| !self.certain.contains(&var));
        }
        (parts, object)
    }

    fn values(&self, pointer: VarId) -> &[ExprId] {
        self.set.get(&pointer).map_or(&[], |values| &values[..])
    }

    /// Resolves `pointer + more` after a definition like `p = &a[i]`.
    fn element(
        &self,
        program: &Program,
        region: RegionId,
        mut pointer: VarId,
        mut more: i128,
    ) -> Option<Access> {
        for _ in 0..FOLLOWED {
            let &[value, ..] = self.values(pointer) else { return None };
            let (mut parts, object) = self.split(program, region, value);
            parts.constant += more;
            match (&parts.pointers[..], &parts.scaled[..]) {
                (&[(next, _)], []) if next != pointer => (pointer, more) = (next, parts.constant),
                (_, []) => return None,
                // A self-increment indicates a cursor.
                _ if parts.pointers.iter().any(|part| part.0 == pointer) => return None,
                _ => return Access::new(parts, object),
            }
        }
        None
    }

    /// Resolves `pointer + more` for a pointer that advances, as in `p++`.
    fn cursor(
        &self,
        program: &Program,
        region: RegionId,
        pointer: VarId,
        more: i128,
    ) -> Option<Access> {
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
                let (parts, object) = self.split(program, region, value);
                match (&parts.pointers[..], &parts.scaled[..], object) {
                    ([], [], Some(object)) => {
                        _ = bases.insert(Base::Address(i128::from(object.addr)))
                    }
                    (&[(from, _)], [], None) => {
                        stride = gcd(stride, parts.constant);
                        if !vars.contains(&from) {
                            vars.push(from);
                        }
                    }
                    _ => return None,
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
        let lengths = match base {
            Base::Address(start) => object_at(program, region, start)
                .map(|object| i128::from(object.size) / stride)
                .into_iter()
                .collect(),
            Base::Pointer(_) => Vec::new(),
        };
        let cursor = Some(Cursor { pointer, base, stride });
        let index = Index { constant: more.div_euclid(stride), parts: Vec::new(), cursor };
        Some(Access { base, offset: more.rem_euclid(stride), stride, index, lengths })
    }
}

/// The variables derived from an allocation or an object's address by pointer arithmetic.
fn certain_pointers(program: &Program, set: &FxHashMap<VarId, Vec<ExprId>>) -> BTreeSet<VarId> {
    let allocated = program.edges.iter().filter_map(|edge| match edge.op {
        Op::Alloc { var, .. } => Some(var),
        _ => None,
    });
    let mut certain: BTreeSet<VarId> = allocated.collect();
    let is_inside = |addr: i128| {
        let is_of = |object: &Object| {
            (0..i128::from(object.size)).contains(&(addr - i128::from(object.addr)))
        };
        program.objects.iter().any(is_of)
    };
    loop {
        let known = certain.len();
        for (&var, values) in set {
            let points = values.iter().any(|&value| {
                let parts = Address::of(program, value);
                parts.pointers.iter().any(|(var, _)| certain.contains(var))
                    || is_inside(parts.constant)
            });
            if points {
                certain.insert(var);
            }
        }
        if certain.len() == known {
            return certain;
        }
    }
}
