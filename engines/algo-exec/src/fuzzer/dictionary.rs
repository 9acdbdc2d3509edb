// SPDX-License-Identifier: Apache-2.0
//! The fuzzing dictionary: constants of the program, which are likely to be interesting inputs.

use std::collections::BTreeSet;

use cfa::ir::{ExprKind, FloatTy, Op};
use cfa::{ExprId, IntTy, Object, Program};
use cfa_interp::Interpreter;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashSet;

/// The maximum number of entries of each type.
const MAX: usize = 2000;
/// The sizes in bytes, with the terminator, of the constant strings that enter the dictionary.
const STRING_SIZES: std::ops::RangeInclusive<u64> = 3..=32;

/// The constants in the conditions and in the assigned values of a program.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dictionary {
    pub(crate) integers: Vec<i128>,
    pub(crate) doubles: Vec<f64>,
    /// The string literals that the program may read, without their terminators.
    pub(crate) strings: Vec<Vec<u8>>,
}

impl Dictionary {
    /// The dictionary of a program whose static objects `machine` has initialised.
    pub(crate) fn of(program: &Program, machine: &Interpreter) -> Self {
        let mut seen: FxHashSet<ExprId> = FxHashSet::default();
        let mut integers = BTreeSet::new();
        let mut doubles = BTreeSet::new();
        let exprs = &program.exprs;
        // Conditions are on top of the stack: they take priority if the dictionary overflows.
        let (mut todo, mut conditions) = (Vec::new(), Vec::new());
        for edge in &program.edges {
            match edge.op {
                Op::Assume { cond, .. } => conditions.push(cond),
                Op::Assign { value, .. } => todo.push(value),
                _ => {}
            }
        }
        todo.append(&mut conditions);
        while let Some(id) = todo.pop() {
            if !seen.insert(id) {
                continue;
            }
            match exprs.get(id).kind {
                ExprKind::Const(value) if integers.len() < MAX => _ = integers.insert(value),
                ExprKind::FloatCmp(_, ty, a, b) | ExprKind::Float(_, ty, a, b)
                    if doubles.len() < MAX =>
                {
                    let constants = [a, b].into_iter().filter_map(|id| exprs.as_const(id));
                    doubles.extend(constants.map(|bits| match ty {
                        FloatTy::F32 => f64::from(f32::from_bits(bits as u32)).to_bits(),
                        FloatTy::F64 => bits as u64,
                    }));
                }
                _ => {}
            }
            todo.extend(exprs.operands(id));
        }
        Dictionary {
            integers: integers.into_iter().collect(),
            doubles: doubles.into_iter().map(f64::from_bits).collect(),
            strings: strings(program, machine),
        }
    }

    /// A random entry or a neighbour of one; a small number if the dictionary is empty.
    pub(crate) fn integer(&self, random: &mut Pcg64Mcg) -> i128 {
        match self.integers.len() {
            0 => small(random),
            n => {
                self.integers[random.random_range(0..n)]
                    + [0, 0, 0, 1, -1][random.random_range(0..5usize)]
            }
        }
    }
}

/// The contents, without the terminator, of the small constant objects that hold exactly one C
/// string.
fn strings(program: &Program, machine: &Interpreter) -> Vec<Vec<u8>> {
    let byte = |address| machine.peek(address, IntTy { bits: 8, signed: false }).map(|b| b as u8);
    let text = |object: &Object| {
        let bytes = (object.addr..object.addr + object.size).map_while(byte);
        let text = Vec::from_iter(bytes.take_while(|&byte| byte != 0));
        (text.len() as u64 + 1 == object.size).then_some(text)
    };
    let small = program.objects.iter().filter(|it| it.constant && STRING_SIZES.contains(&it.size));
    small.filter_map(text).take(MAX).collect()
}

/// A random number from -4 to 15.
pub(crate) fn small(random: &mut Pcg64Mcg) -> i128 {
    random.random_range(0..20usize) as i128 - 4
}
