// SPDX-License-Identifier: Apache-2.0
//! Expressions as words.

use cfa::{BinOp, ExprId, ExprKind, UnOp};
use sat_circuit::{Op, Word};

use crate::executor::Executor;
use crate::state::State;

/// The depth beyond which expressions are memoised, since they may share operands.
const SHALLOW: u32 = 4;

impl Executor<'_> {
    /// A constant of the width of pointers.
    pub(crate) fn word(&mut self, value: u64) -> Word {
        self.circuit.constant(value, self.program.machine.pointer_bits)
    }

    pub(crate) fn evaluate(&mut self, state: &State, id: ExprId) -> Word {
        self.memo.clear();
        self.value(state, id)
    }

    /// The bit `word != 0`, which is a constant if the path condition of `state` decides it
    /// syntactically.
    pub(crate) fn truth(&mut self, state: &State, word: Word) -> Word {
        let is_zero = self.circuit.apply_constant(Op::Eq, word, 0);
        match state.path.decide(self.circuit, is_zero) {
            Some(is_zero) => {
                if is_zero {
                    Word::FALSE
                } else {
                    Word::TRUE
                }
            }
            None => self.circuit.not(is_zero),
        }
    }

    /// The address word of expression `id`, if the expression is a constant pointer into a declared
    /// object or to its end.
    fn declared_address(&mut self, id: ExprId) -> Option<Word> {
        let (object, offset) = self.program.as_address(id)?;
        let object = self.program.object(object);
        let offset = u64::try_from(offset).ok().filter(|&offset| offset <= object.size)?;
        let offset = self.word(offset);
        Some(self.circuit.address(object.addr, offset))
    }

    fn condition(&mut self, state: &State, id: ExprId) -> Word {
        let value = self.value(state, id);
        self.truth(state, value)
    }

    fn value(&mut self, state: &State, id: ExprId) -> Word {
        let (exprs, ty) = (&self.program.exprs, self.program.exprs.ty(id));
        if let Some(&known) = self.memo.get(&id) {
            return known;
        }
        let word = match exprs.get(id).kind {
            ExprKind::Const(value) => self
                .declared_address(id)
                .unwrap_or_else(|| self.circuit.constant(value as u64, ty.bits)),
            ExprKind::Var(var) => {
                let word = self.get(state, var);
                if ty.signed { state.path.narrow_signed(self.circuit, word) } else { word }
            }
            ExprKind::Unary(op, a) => {
                let a = self.value(state, a);
                self.record_exposure(a);
                if op == UnOp::Neg {
                    self.circuit.negate_if(Word::TRUE, a)
                } else {
                    self.circuit.not(a)
                }
            }
            ExprKind::Binary(op, a, b) => {
                let (mut a, mut b) = (self.value(state, a), self.value(state, b));
                if !matches!(op, BinOp::Add | BinOp::Sub) {
                    self.record_exposure(a);
                    self.record_exposure(b);
                }
                if matches!(op, BinOp::Mul | BinOp::MulOverflows | BinOp::Div | BinOp::Rem) {
                    [a, b] = [a, b].map(|word| state.path.narrow(self.circuit, word));
                }
                self.circuit.binary(op, ty.signed, a, b)
            }
            ExprKind::Cmp(op, left, right) => {
                let (a, b) = (self.value(state, left), self.value(state, right));
                self.circuit.compare(op, exprs.ty(left).signed, a, b)
            }
            ExprKind::Not(a) => {
                let a = self.condition(state, a);
                self.circuit.not(a)
            }
            ExprKind::And(a, b) => {
                let (a, b) = (self.condition(state, a), self.condition(state, b));
                self.circuit.and(a, b)
            }
            ExprKind::Or(a, b) => {
                let (a, b) = (self.condition(state, a), self.condition(state, b));
                self.circuit.or(a, b)
            }
            ExprKind::Ite(cond, yes, no) => match self.condition(state, cond) {
                Word::TRUE => self.value(state, yes),
                Word::FALSE => self.value(state, no),
                cond => {
                    let (yes, no) = (self.value(state, yes), self.value(state, no));
                    self.circuit.ite(cond, yes, no)
                }
            },
            ExprKind::Cast(from) => {
                let a = self.value(state, from);
                if ty.bits != exprs.ty(from).bits {
                    self.record_exposure(a);
                }
                self.circuit.resize(a, ty.bits, exprs.ty(from).signed)
            }
            _ => self.float(state, id),
        };
        let word = self.circuit.resize(word, ty.bits, false);
        if exprs.depth(id) > SHALLOW {
            self.memo.insert(id, word);
        }
        word
    }

    /// Encodes the floating-point expression `id`. Comparisons and operations on constants are
    /// exact. Any other result is a fresh input, and marks the unrolling as approximate.
    fn float(&mut self, state: &State, id: ExprId) -> Word {
        let (exprs, mut is_constant) = (&self.program.exprs, true);
        if let ExprKind::FloatCmp(op, format, a, b) = exprs.get(id).kind {
            let [(a, x), (b, y)] = [a, b].map(|operand| {
                let bits = self.value(state, operand);
                let magnitude =
                    self.circuit.apply_constant(Op::And, bits, format.sign_bit() as u64 - 1);
                let sign = self.circuit.extract(bits, format.bits().bits - 1, 1);
                (
                    self.circuit.negate_if(sign, magnitude),
                    self.circuit.apply_constant(
                        Op::Ult,
                        magnitude,
                        format.encode(f64::INFINITY) as u64 + 1,
                    ),
                )
            });
            let ordered = self.circuit.and(x, y);
            let holds = self.circuit.compare(op, true, a, b);
            return self.circuit.and(ordered, holds);
        }
        let value = cfa::eval(exprs, id, &mut |var| {
            let word = self.get(state, var);
            is_constant &= self.circuit.value(word).is_some();
            self.program.var(var).ty.wrap(self.circuit.facts(word).low.into())
        });
        match value {
            Ok(value) if is_constant => self.circuit.constant(value as u64, exprs.ty(id).bits),
            _ => {
                self.unrolling.is_approximate = true;
                self.fresh(exprs.ty(id).bits)
            }
        }
    }
}
