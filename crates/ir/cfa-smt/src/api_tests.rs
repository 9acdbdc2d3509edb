// SPDX-License-Identifier: Apache-2.0
//! Exhaustive comparison of both encodings with the concrete semantics at small widths.

use std::sync::Arc;

use cfa::{BinOp, CmpOp, ExprId, IntTy, Program, Source, UnOp, VarId};
use smt::Terms;

use crate::{Decoder, Encoder, Encoding};

/// A program with the variables `x` and `y` of type `ty`.
fn program(ty: IntTy) -> (Program, [VarId; 2]) {
    let source = Source { name: "t.c".into(), text: "int x, y; int main() { x = y; }".into() };
    let mut program = cfa_c::load(&[source], &Default::default()).unwrap();
    let vars = ["x", "y"].map(|name| {
        let index = program.vars.iter().position(|var| &*var.name == name).unwrap();
        program.vars[index].ty = ty;
        VarId::new(index)
    });
    (program, vars)
}

/// Builds test expressions that apply every integer operator to the two `vars` and to all constants
/// of `ty`. Some are nested, to expose wrong bounds of intermediate results.
fn expressions(program: &mut Program, vars: [VarId; 2], ty: IntTy) -> Vec<ExprId> {
    use BinOp::*;
    let exprs = &mut program.exprs;
    let [x, y] = vars.map(|var| exprs.var(var, ty));
    let constants: Vec<_> = (ty.min()..=ty.max()).map(|value| exprs.constant(ty, value)).collect();
    let mut all = vec![exprs.unary(UnOp::Neg, x), exprs.unary(UnOp::BitNot, x)];
    for op in [Add, Sub, Mul, Div, Rem, Shl, Shr, BitAnd, BitOr, BitXor] {
        for &other in constants.iter().chain([&y]) {
            all.extend([exprs.binary(op, x, other), exprs.binary(op, other, x)]);
        }
    }
    for inner in all.clone() {
        all.extend(constants.iter().map(|&constant| exprs.binary(Add, inner, constant)));
        all.push(exprs.cast(inner, IntTy { bits: 4, signed: !ty.signed }));
    }
    all.extend([CmpOp::Eq, CmpOp::Ne, CmpOp::Lt, CmpOp::Le].map(|op| exprs.cmp(op, x, y)));
    all
}

fn check(encoding: Encoding, signed: bool) {
    let ty = IntTy { bits: 3, signed };
    let (mut program, vars) = program(ty);
    let all = expressions(&mut program, vars, ty);
    let program = Arc::new(program);
    let (mut terms, mut encoder) = (Terms::new(), Encoder::new(program.clone(), encoding));
    let mut encoded = 0;
    for &expr in &all {
        let Ok(term) = encoder.value(&mut terms, expr) else { continue };
        encoded += 1;
        for bits in 0..64 {
            let mut value = |var| ty.wrap(if var == vars[0] { bits } else { bits >> 3 });
            let Ok(expected) = cfa::eval(&program.exprs, expr, &mut value) else { continue };
            let mut model = |sym, _| encoder.model_value(value(encoder.variable(sym).unwrap()), ty);
            let expected = encoder.model_value(expected, program.exprs.ty(expr));
            assert_eq!(terms.eval(term, &mut model), expected, "{}", terms.display(term));
        }
    }
    assert!(encoded >= if encoding == Encoding::Integer { all.len() / 3 } else { all.len() });
}

#[test]
fn the_bitvector_encoding_is_exact() {
    check(Encoding::Bitvector, false);
    check(Encoding::Bitvector, true);
}

#[test]
fn the_integer_encoding_is_exact() {
    check(Encoding::Integer, false);
    check(Encoding::Integer, true);
}

#[test]
fn a_modulus_beyond_64_bits_is_not_truncated_by_decoding() {
    let (program, [x, _]) = program(IntTy { bits: 32, signed: false });
    let (mut terms, mut encoder) = (Terms::new(), Encoder::new(program.into(), Encoding::Integer));
    let x = encoder.symbol(&mut terms, x);
    let (x, five) = (terms.var(x, 0), terms.int(5));
    let residue = terms.int_mod(x, 1 << 64);
    let formula = terms.eq(residue, five);
    let mut exprs = cfa::Exprs::new();
    for fact in Decoder::new(&terms, &encoder, &mut exprs).conjuncts(formula) {
        assert_eq!(cfa::eval(&exprs, fact, &mut |_| 5), Ok(1));
    }
}
