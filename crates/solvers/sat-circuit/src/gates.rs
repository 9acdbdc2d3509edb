// SPDX-License-Identifier: Apache-2.0
//! Structurally hashed gates, and the Tseitin encoding of those that a query depends on.

use std::ops::Not;

use rustc_hash::FxHashMap;
use steps::Cost;

use crate::{Literal, Sat};

/// Building a gate.
const GATE_COST: Cost = Cost::new(580);

/// The output of a gate; the lowest bit negates it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Bit(u32);

pub(crate) const ZERO: Bit = Bit(0);
pub(crate) const ONE: Bit = Bit(1);

impl Not for Bit {
    type Output = Bit;

    fn not(self) -> Bit {
        Bit(self.0 ^ 1)
    }
}

impl Bit {
    fn gate(self) -> usize {
        self.0 as usize / 2
    }

    /// This bit, negated if `other` carries a negation.
    fn signed_like(self, other: Bit) -> Bit {
        Bit(self.0 ^ other.0 & 1)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Function {
    Free,
    And,
    Xor,
    Mux,
    Majority,
}

/// A logic gate: its Boolean function and up to three operands. Unused operands are the constant
/// zero.
type Gate = (Function, [Bit; 3]);

pub(crate) struct Gates {
    gates: Vec<Gate>,
    table: FxHashMap<Gate, Bit>,
    /// The number of gates that read each gate, saturating.
    fanout: Vec<u8>,
    /// The variable of each gate; 0 until it is encoded.
    variables: Vec<Literal>,
    pub(crate) sat: Sat,
}

impl Default for Gates {
    fn default() -> Self {
        let mut sat = Sat::default();
        let zero = sat.variable();
        sat.clause([-zero]);
        Self {
            gates: vec![(Function::Free, [ZERO; 3])],
            table: FxHashMap::default(),
            fanout: vec![0],
            variables: vec![zero],
            sat,
        }
    }
}

impl Gates {
    pub(crate) fn count(&self) -> usize {
        self.gates.len()
    }

    fn push(&mut self, gate: Gate) -> Bit {
        gate.1
            .iter()
            .for_each(|bit| self.fanout[bit.gate()] = self.fanout[bit.gate()].saturating_add(1));
        self.gates.push(gate);
        self.fanout.push(0);
        self.variables.push(0);
        Bit(2 * (self.gates.len() as u32 - 1))
    }

    fn gate(&mut self, function: Function, operands: [Bit; 3]) -> Bit {
        steps::charge(GATE_COST, 1);
        let next = Bit(2 * self.gates.len() as u32);
        let bit = *self.table.entry((function, operands)).or_insert(next);
        if bit == next { self.push((function, operands)) } else { bit }
    }

    pub(crate) fn free(&mut self) -> Bit {
        self.push((Function::Free, [ZERO; 3]))
    }

    pub(crate) fn and(&mut self, a: Bit, b: Bit) -> Bit {
        match (a.min(b), a.max(b)) {
            (a, b) if a == ZERO || a == !b => ZERO,
            (a, b) if a == ONE || a == b => b,
            (a, b) => self.gate(Function::And, [a, b, ZERO]),
        }
    }

    pub(crate) fn or(&mut self, a: Bit, b: Bit) -> Bit {
        !self.and(!a, !b)
    }

    pub(crate) fn xor(&mut self, a: Bit, b: Bit) -> Bit {
        let plain = match [a.min(b), a.max(b)].map(|bit| bit.signed_like(bit)) {
            [ZERO, b] => b,
            [a, b] if a == b => ZERO,
            [a, b] => self.gate(Function::Xor, [a, b, ZERO]),
        };
        plain.signed_like(a).signed_like(b)
    }

    pub(crate) fn mux(&mut self, cond: Bit, yes: Bit, no: Bit) -> Bit {
        match (cond, yes, no) {
            (Bit(raw), ..) if raw & 1 == 1 => self.mux(!cond, no, yes),
            _ if cond == ZERO || yes == no => no,
            _ if yes == ONE || yes == cond => self.or(cond, no),
            _ if yes == ZERO || yes == !cond => self.and(!cond, no),
            _ if no == ZERO || no == cond => self.and(cond, yes),
            _ if no == ONE || no == !cond => self.or(!cond, yes),
            _ if yes == !no => self.xor(cond, no),
            _ => self
                .gate(Function::Mux, [cond, yes.signed_like(yes), no.signed_like(yes)])
                .signed_like(yes),
        }
    }

    pub(crate) fn majority(&mut self, mut operands: [Bit; 3]) -> Bit {
        operands.sort_unstable();
        match operands {
            [ZERO, b, c] => self.and(b, c),
            [ONE, b, c] => self.or(b, c),
            [a, b, c] if a == b || b == c => b,
            [a, b, c] if a == !b => c,
            [a, b, c] if b == !c => a,
            [a, ..] => {
                self.gate(Function::Majority, operands.map(|bit| bit.signed_like(a))).signed_like(a)
            }
        }
    }

    fn literal(&self, bit: Bit) -> Literal {
        if bit.0 & 1 == 1 { -self.variables[bit.gate()] } else { self.variables[bit.gate()] }
    }

    /// The value of a free bit in the solver's model.
    pub(crate) fn value(&self, bit: Bit) -> bool {
        self.literal(bit) != 0 && self.sat.value(self.literal(bit))
    }

    /// The operands of a gate. A conjunction absorbs the conjunctions that only it reads.
    fn operands(&self, gate: usize, operands: &mut Vec<Bit>) {
        let (function, own) = self.gates[gate];
        operands.clear();
        operands.extend(&own[..if function == Function::And { 2 } else { 3 }]);
        let mut next = 0;
        while let Some(&bit) = operands.get(next).filter(|_| function == Function::And) {
            match self.gates[bit.gate()] {
                (Function::And, [a, b, _])
                    if bit.0 & 1 == 0 && self.fanout[bit.gate()] == 1 && self.literal(bit) == 0 =>
                {
                    operands[next] = a;
                    operands.push(b);
                }
                _ => next += 1,
            }
        }
    }

    /// Adds the clauses that define the bit `root`, and returns its literal; `None` if the solver
    /// is stopped.
    pub(crate) fn encode(&mut self, root: Bit) -> Option<Literal> {
        let (mut stack, mut operands, mut literals) = (vec![root.gate()], Vec::new(), Vec::new());
        while let Some(gate) = stack.pop() {
            if self.variables[gate] != 0 {
                continue;
            }
            self.sat.step()?;
            self.operands(gate, &mut operands);
            literals.clear();
            literals.extend(operands.iter().map(|&bit| self.literal(bit)));
            if literals.contains(&0) {
                stack.push(gate);
                stack.extend(operands.iter().rev().map(|bit| bit.gate()));
                continue;
            }
            let out = self.sat.variable();
            self.variables[gate] = out;
            let clauses: &[[Literal; 3]] = match (self.gates[gate].0, &literals[..]) {
                (Function::And, all) => {
                    all.iter().for_each(|&one| self.sat.clause([-out, one]));
                    self.sat.clause(all.iter().map(|one| -one).chain([out]));
                    &[]
                }
                (Function::Xor, &[a, b, _]) => {
                    &[[-out, a, b], [-out, -a, -b], [out, -a, b], [out, a, -b]]
                }
                (Function::Mux, &[c, a, b]) => &[
                    [-out, -c, a],
                    [out, -c, -a],
                    [-out, c, b],
                    [out, c, -b],
                    [-out, a, b],
                    [out, -a, -b],
                ],
                (Function::Majority, &[a, b, c]) => &[
                    [-out, a, b],
                    [-out, a, c],
                    [-out, b, c],
                    [out, -a, -b],
                    [out, -a, -c],
                    [out, -b, -c],
                ],
                _ => &[],
            };
            clauses.iter().for_each(|&clause| self.sat.clause(clause));
        }
        Some(self.literal(root))
    }
}
