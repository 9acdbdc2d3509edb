// SPDX-License-Identifier: Apache-2.0
//! Rewriting, facts and bit-blasting agree with plain arithmetic on random circuits.

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use sat_circuit::{Answer, Circuit, Model, Op, Solver, Word};

const OPERATORS: [Op; 18] = {
    use Op::*;
    [And, Or, Xor, Add, Add, Sub, Sub, Mul, Udiv, Urem, Shl, Lshr, Ashr, Eq, Eq, Ult, Ult, Umulo]
};

fn reference(op: Op, a: u16, b: u16) -> u16 {
    match op {
        Op::And => a & b,
        Op::Or => a | b,
        Op::Xor => a ^ b,
        Op::Add => a.wrapping_add(b),
        Op::Sub => a.wrapping_sub(b),
        Op::Mul => a.wrapping_mul(b),
        Op::Udiv => a.checked_div(b).unwrap_or(u16::MAX),
        Op::Urem => a.checked_rem(b).unwrap_or(a),
        Op::Shl => a.unbounded_shl(b.into()),
        Op::Lshr => a.unbounded_shr(b.into()),
        Op::Ashr => (a as i16).unbounded_shr(b.into()) as u16,
        Op::Eq => (a == b).into(),
        Op::Ult => (a < b).into(),
        Op::Umulo => a.checked_mul(b).is_none().into(),
    }
}

fn number(random: &mut Pcg64Mcg) -> u16 {
    *[0, 1, 2, 3, 8, 15, 127, 128, 255, 0x8000, 0xffff, random.next_u32() as u16]
        .choose(random)
        .unwrap()
}

/// Builds a random 16-bit operation over earlier `words`, each given with its concrete value.
/// Returns the new word and its expected value.
fn grow(circuit: &mut Circuit, words: &[(Word, u16)], random: &mut Pcg64Mcg) -> (Word, u16) {
    let [(a, x), (b, y), (c, z)] = [3, 6, words.len()]
        .map(|recent| *words[words.len().saturating_sub(recent)..].choose(random).unwrap());
    let (op, constant) = (*OPERATORS.choose(random).unwrap(), number(random));
    let (word, value) = match random.random_range(0..12) {
        0 => (circuit.constant(constant.into(), 16), constant),
        1 => (circuit.address(0x4000, a), x.wrapping_add(0x4000)),
        2..=4 => {
            let cond = circuit.apply_constant(Op::Eq, c, 0);
            (circuit.ite(cond, a, b), if z == 0 { x } else { y })
        }
        5 => {
            let (low, signed) = (circuit.extract(b, 0, 8), constant % 2 == 0);
            (circuit.resize(low, 16, signed), if signed { y as i8 as u16 } else { y & 255 })
        }
        6 => {
            let cond = circuit.apply(Op::Ult, b, c);
            let bytes = [(a, 0), (b, 8)].map(|(word, from)| {
                let [yes, no] = [word, c].map(|word| circuit.extract(word, from, 8));
                circuit.ite(cond, yes, no)
            });
            (circuit.concat(&bytes), if y < z { x & 255 | y & !255 } else { z })
        }
        7 | 8 => (circuit.apply_constant(op, a, constant.into()), reference(op, x, constant)),
        9 => (circuit.apply(op, c, a), reference(op, z, x)),
        _ => (circuit.apply(op, a, b), reference(op, x, y)),
    };
    (circuit.resize(word, 16, false), value)
}

#[test]
fn random_circuits() {
    for seed in 0..random_tests::rounds(100_000) as u64 {
        let (mut circuit, random) = (Circuit::default(), &mut Pcg64Mcg::seed_from_u64(seed));
        let mut words = Vec::from_iter((0..3).map(|at| (circuit.input(at, 16), number(random))));
        let mut model = Model::new(words.iter().map(|&(word, value)| (word, value.into())));
        for _ in 0..20 {
            let (word, value) = grow(&mut circuit, &words, random);
            assert_eq!(model.value(&circuit, word), value.into(), "seed {seed}");
            assert!(circuit.facts(word).contains(value.into()), "seed {seed}");
            words.push((word, value));
        }
        if seed % 50 == 0 {
            let holds = Vec::from_iter(
                words
                    .iter()
                    .map(|&(word, value)| circuit.apply_constant(Op::Eq, word, value.into())),
            );
            let all = holds.iter().fold(Word::TRUE, |all, &one| circuit.and(all, one));
            let (differs, mut solver) =
                ([holds[0], holds[1], holds[2], circuit.not(all)], Solver::default());
            assert!(matches!(solver.check(&circuit, &differs, None), Answer::Unsat), "seed {seed}");
            let Answer::Sat(mut found) = solver.check(&circuit, &[all], None) else {
                panic!("seed {seed}")
            };
            assert_eq!(found.value(&circuit, all), 1);
        }
    }
}
