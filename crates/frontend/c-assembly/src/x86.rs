// SPDX-License-Identifier: Apache-2.0
//! Executes a template of x86-64 for the concrete world, if it computes on registers without a branch.
//!
//! Proofs take any values for the outputs of such a template, since they must hold on each processor.

use std::collections::BTreeMap;

use c_expand::arith::{BitFunction, Digit, End, bit_function};
use c_expand::{Val, cpuid};
use c_sema::types::{Type, int};
use c_syntax::ast::{Assembly, Binary};
use cfa::{BinOp, CmpOp, ExprId, IntTy, UnOp};

use crate::statement::Operand;
use crate::template::{Statement, Template, is_in, literal};
use crate::translation::Translation;
use crate::{Host, Lvalue};

/// The mnemonics that may have a suffix for the size of their operands.
const SIZED: &str =
    "mov xchg add sub and or xor not neg cmp test shl shr sar rol ror bswap bsf bsr mul";
const SIZE_SUFFIXES: [(char, u32); 4] = [('b', 8), ('w', 16), ('l', 32), ('q', 64)];
/// The modifiers that name a part of an operand's register, as in `%k0`.
const SIZE_MODIFIERS: [(char, u32); 4] = [('b', 8), ('w', 16), ('k', 32), ('q', 64)];

/// The registers that have a constraint of their own, with the names of their 8, 16, 32 and 64 low bits.
const NAMED: [(char, [&str; 4]); 6] = [
    ('a', ["al", "ax", "eax", "rax"]),
    ('b', ["bl", "bx", "ebx", "rbx"]),
    ('c', ["cl", "cx", "ecx", "rcx"]),
    ('d', ["dl", "dx", "edx", "rdx"]),
    ('S', ["sil", "si", "esi", "rsi"]),
    ('D', ["dil", "di", "edi", "rdi"]),
];

/// The control word of the x87 at the start of a process. A run ends where it would change.
const CONTROL_WORD: i128 = 0x37f;

const fn unsigned(bits: u32) -> IntTy {
    IntTy { bits, signed: false }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Register {
    /// The register with this constraint.
    Named(char),
    /// Whatever the compiler chooses for the operand with this index.
    Operand(usize),
}

/// Computes the outputs of a template; `None` if one of its instructions or outputs is not known.
pub(crate) fn execute(
    out: &mut impl Host,
    template: &Template,
    operands: &[Operand],
) -> Option<Translation> {
    let mut machine = Machine { out, operands, registers: BTreeMap::new(), compared: None };
    for (index, operand) in operands.iter().enumerate() {
        let (register, bits) = machine.operand(index)?;
        if let Some(Val::Int(value, _)) = operand.value {
            let bits = if operand.is_immediate() { 64 } else { bits };
            machine.registers.insert(register, machine.out.exprs().cast(value, unsigned(bits)));
        }
    }
    template.statements.iter().try_for_each(|statement| machine.step(statement))?;
    let mut outputs = Vec::new();
    for index in (0..operands.len()).filter(|&index| operands[index].output.is_some()) {
        let (register, bits) = machine.operand(index)?;
        let value = machine.get(register, bits)?;
        outputs.push(Some(Val::Int(machine.out.saved(value), int(bits, false))));
    }
    Some(Translation { outputs, is_complete: true, ..Translation::default() })
}

/// Lowers a statement that only stores or loads the control word of the x87. Returns whether it is one.
pub(crate) fn access_control_word(
    out: &mut impl Host,
    assembly: &Assembly<'_>,
    template: &Template,
) -> bool {
    let [Statement { mnemonic, operands, .. }] = &template.statements[..] else { return false };
    let word = int(16, false);
    match (&**mnemonic, &assembly.outputs[..], &assembly.inputs[..]) {
        _ if operands[..] != ["%0"] => return false,
        ("fnstcw" | "fstcw", &[(_, at)], []) => {
            let output = out.output(at);
            // The instruction leaves the rest of a wider object alone.
            if output.ty().storage(out.machine()).is_some_and(|it| it.bits == 16) {
                let value = out.constant(CONTROL_WORD, word);
                out.write(&output, value);
            } else {
                out.refuse("a control word of the x87 in an object of another size");
            }
        }
        ("fldcw", [], &[(_, at)]) => {
            let value = out.value(at);
            let value = out.scalar(value, &word);
            let usual = out.exprs().constant(unsigned(16), CONTROL_WORD);
            let differs = out.exprs().cmp(CmpOp::Ne, value, usual);
            out.refuse_if(differs, "a change of the control word of the x87");
        }
        _ => return false,
    }
    true
}

struct Machine<'m, H> {
    out: &'m mut H,
    operands: &'m [Operand],
    /// The known low bits of registers, as unsigned numbers.
    registers: BTreeMap<Register, ExprId>,
    /// The numbers whose comparison has set the flags, if those are known.
    compared: Option<[ExprId; 2]>,
}

impl<H: Host> Machine<'_, H> {
    /// The register and the width of an operand of the statement.
    fn operand(&self, index: usize) -> Option<(Register, u32)> {
        let operand = self.operands.get(index).filter(|it| !it.is_in_memory)?;
        let ty = operand.output.clone().or(operand.value.as_ref().map(Val::ty))?;
        let bits = ty.storage(self.out.machine()).filter(|_| !ty.is_float())?.bits;
        let index = operand.constraint.parse().unwrap_or(index);
        let letters = self.operands.get(index)?.constraint.trim_matches(['=', '+', '&', '%']);
        if let Some(&(letter, _)) = NAMED.iter().find(|(it, _)| letters.chars().eq([*it])) {
            return Some((Register::Named(letter), bits));
        }
        let is_general = letters.chars().all(|letter| "rqRgmcineIJ".contains(letter));
        is_general.then_some((Register::Operand(index), bits))
    }

    /// The register and the width that the operand of an instruction denotes.
    fn register(&self, text: &str) -> Option<(Register, u32)> {
        if let Some(name) = text.strip_prefix("%%") {
            return NAMED.iter().find_map(|(letter, names)| {
                Some((Register::Named(*letter), 8 << names.iter().position(|it| *it == name)?))
            });
        }
        let text = text.strip_prefix('%')?;
        match SIZE_MODIFIERS.iter().find(|(letter, _)| text.starts_with(*letter)) {
            Some(&(_, bits)) => Some((self.operand(text[1..].parse().ok()?)?.0, bits)),
            None => self.operand(text.parse().ok()?),
        }
    }

    /// The low `bits` of a register, if they are known.
    fn get(&mut self, register: Register, bits: u32) -> Option<ExprId> {
        let (value, exprs) = (*self.registers.get(&register)?, self.out.exprs());
        (exprs.ty(value).bits >= bits).then(|| exprs.cast(value, unsigned(bits)))
    }

    /// The value of the operand of an instruction, if it is known.
    fn read(&mut self, text: &str, bits: u32) -> Option<ExprId> {
        match text.strip_prefix('$') {
            Some(number) => Some(self.out.exprs().constant(unsigned(bits), literal(number)?)),
            None => self.get(self.register(text)?.0, bits),
        }
    }

    /// Writes the low `bits` of a register. `None` stands for an unknown value.
    fn set(&mut self, register: Register, bits: u32, value: Option<ExprId>) {
        self.forget_shared_inputs(register);
        let Some(value) = value else {
            self.registers.remove(&register);
            return;
        };
        let mut value = self.out.exprs().cast(value, unsigned(bits));
        if bits == 32 {
            value = self.out.exprs().cast(value, unsigned(64));
        }
        self.registers.insert(register, self.out.bounded(value));
    }

    /// Forgets the inputs that the compiler may have put into the register `written`. It may do so
    /// with that of an output which has neither an input nor the modifier `&`.
    fn forget_shared_inputs(&mut self, written: Register) {
        let is_there = |&index: &usize| self.operand(index).is_some_and(|it| it.0 == written);
        if let [only] = Vec::from_iter((0..self.operands.len()).filter(is_there))[..]
            && self.operands[only].output.is_some()
            && !self.operands[only].constraint.contains(['+', '&'])
        {
            for (index, operand) in self.operands.iter().enumerate() {
                if operand.output.is_none() && !operand.is_immediate() {
                    self.registers.remove(&Register::Operand(index));
                }
            }
        }
    }

    fn step(&mut self, statement: &Statement) -> Option<()> {
        let operands = Vec::from_iter(statement.operands.iter().map(String::as_str));
        match (&*statement.mnemonic, &operands[..]) {
            ("nop" | ".p2align" | ".balign" | ".align", _) => {}
            ("cpuid", []) => {
                let leaf = self.get(Register::Named('a'), 32)?;
                for (letter, value) in ('a'..).zip(cpuid::identification(self.out.exprs(), leaf)) {
                    self.set(Register::Named(letter), 64, Some(value));
                }
            }
            // Old assemblers lack the mnemonic.
            ("xgetbv", []) | (".byte", ["0x0f", "0x01", "0xd0"]) => {
                let number = self.get(Register::Named('c'), 32)?;
                let (low, high) = (cpuid::control_register(self.out, number), self.out.size(0));
                self.set(Register::Named('a'), 64, Some(low));
                self.set(Register::Named('d'), 64, Some(high));
            }
            (mnemonic, [sources @ .., target]) => {
                let (target, bits) = self.register(target)?;
                let sized = SIZE_SUFFIXES.into_iter().find_map(|(suffix, bits)| {
                    Some((mnemonic.strip_suffix(suffix).filter(|it| is_in(SIZED, it))?, bits))
                });
                let (stem, bits) = sized.unwrap_or((mnemonic, bits));
                self.instruction(stem, bits, sources, target)?;
            }
            _ => return None,
        }
        Some(())
    }

    fn instruction(&mut self, stem: &str, bits: u32, sources: &[&str], to: Register) -> Option<()> {
        let old = self.get(to, bits);
        let new = match (stem, sources) {
            ("cmp", [source]) => {
                self.compared = Some([old?, self.read(source, bits)?]);
                return Some(());
            }
            ("test", _) => {
                let zero = self.out.exprs().constant(unsigned(bits), 0);
                self.compared = Some([self.arithmetic("and", bits, sources, old)?, zero]);
                return Some(());
            }
            ("mul", []) if bits >= 32 => return self.multiply(old?, bits),
            // A register that is only saved and restored need not be known.
            ("mov", [source]) if source.starts_with('$') || self.register(source).is_some() => {
                self.read(source, bits)
            }
            ("xchg", [source]) => {
                let new = self.read(source, bits);
                self.set(self.register(source)?.0, bits, old);
                new
            }
            (_, [source]) if let Some(code) = stem.strip_prefix("cmov") => {
                let without_size = || code.strip_suffix(['w', 'l', 'q']);
                let holds = self.condition(code).or_else(|| self.condition(without_size()?))?;
                let source = self.read(source, bits)?;
                Some(self.out.exprs().ite(holds, source, old?))
            }
            (_, []) if let Some(code) = stem.strip_prefix("set") => Some(self.condition(code)?),
            ("xor", [source]) if self.register(source) == Some((to, bits)) => {
                self.compared = None;
                Some(self.out.size(0))
            }
            _ => {
                self.compared = None;
                Some(self.arithmetic(stem, bits, sources, old)?)
            }
        };
        self.set(to, bits, new);
        Some(())
    }

    /// Whether the flags meet the condition with a `code` such as `ae`.
    fn condition(&mut self, code: &str) -> Option<ExprId> {
        if let Some(opposite) = code.strip_prefix('n') {
            let opposite = self.condition(opposite)?;
            return Some(self.out.exprs().not(opposite));
        }
        let (exprs, signed) = (self.out.exprs(), code.starts_with(['l', 'g']));
        let [left, right] =
            self.compared?.map(|it| exprs.cast(it, IntTy { signed, ..exprs.ty(it) }));
        Some(match code {
            "e" | "z" => exprs.cmp(CmpOp::Eq, left, right),
            "b" | "c" | "l" => exprs.cmp(CmpOp::Lt, left, right),
            "be" | "le" => exprs.cmp(CmpOp::Le, left, right),
            "a" | "g" => exprs.cmp(CmpOp::Lt, right, left),
            "ae" | "ge" => exprs.cmp(CmpOp::Le, right, left),
            _ => return None,
        })
    }

    /// The new value of the target of an instruction, which has the value `old`.
    fn arithmetic(
        &mut self,
        stem: &str,
        bits: u32,
        sources: &[&str],
        old: Option<ExprId>,
    ) -> Option<ExprId> {
        let op = match (stem, sources) {
            ("not", []) => return Some(self.out.exprs().unary(UnOp::BitNot, old?)),
            ("neg", []) => return Some(self.out.exprs().unary(UnOp::Neg, old?)),
            ("bswap", []) if bits >= 32 => return Some(self.bits(BitFunction::Reverse(8), old?)),
            ("bsf" | "bsr", [source]) => return self.scan(stem, source, bits),
            ("shl" | "shr" | "sar" | "rol" | "ror", [count]) => {
                return self.shift(stem, old?, count);
            }
            ("add", [_]) => BinOp::Add,
            ("sub", [_]) => BinOp::Sub,
            ("and", [_]) => BinOp::BitAnd,
            ("or", [_]) => BinOp::BitOr,
            ("xor", [_]) => BinOp::BitXor,
            _ => return None,
        };
        let source = self.read(sources[0], bits)?;
        Some(self.out.exprs().binary(op, old?, source))
    }

    fn bits(&mut self, function: BitFunction, value: ExprId) -> ExprId {
        let storage = self.out.exprs().ty(value);
        let ty = Type::Int(storage);
        let result = bit_function(self.out, function, Val::Int(value, ty.clone()), storage, &ty);
        self.out.integer(result).0
    }

    /// The position of the lowest bit that is set for `bsf`, and of the highest for `bsr`.
    fn scan(&mut self, stem: &str, source: &str, bits: u32) -> Option<ExprId> {
        let value = self.read(source, bits)?;
        let is_zero = self.out.exprs().not(value);
        self.out.refuse_if(is_zero, "a scan for a bit of 0, whose result depends on the processor");
        let value = if stem == "bsr" { self.bits(BitFunction::Floor, value) } else { value };
        Some(self.bits(BitFunction::Run(End::Trailing, Digit::Zero), value))
    }

    fn shift(&mut self, stem: &str, value: ExprId, count: &str) -> Option<ExprId> {
        let (count, exprs) = (self.read(count, 8)?, self.out.exprs());
        let (bits, signed) = (exprs.ty(value).bits, stem == "sar");
        let wide = IntTy { bits: 64, signed };
        let value = exprs.cast(value, IntTy { bits, signed });
        let [value, count] = [value, count].map(|it| exprs.cast(it, wide));
        let negated = exprs.unary(UnOp::Neg, count);
        let mut shifted = |op, count, modulus: u32| {
            let mask = exprs.constant(wide, (modulus - 1).into());
            let count = exprs.binary(BinOp::BitAnd, count, mask);
            exprs.binary(op, value, count)
        };
        let (left, right) = match stem {
            "rol" => (count, negated),
            "ror" => (negated, count),
            "shl" => return Some(shifted(BinOp::Shl, count, bits.max(32))),
            _ => return Some(shifted(BinOp::Shr, count, bits.max(32))),
        };
        let (high, low) = (shifted(BinOp::Shl, left, bits), shifted(BinOp::Shr, right, bits));
        Some(exprs.binary(BinOp::BitOr, high, low))
    }

    /// Multiplies `rax` by `factor`, and puts the upper half of the product into `rdx`.
    fn multiply(&mut self, factor: ExprId, bits: u32) -> Option<()> {
        let (half, whole) = (int(bits, false), int(2 * bits, false));
        let [left, right] = [self.get(Register::Named('a'), bits)?, factor]
            .map(|it| self.out.convert(Val::Int(it, half.clone()), &whole));
        let product = self.out.arithmetic(Binary::Mul, left, right);
        let count = self.out.int_constant(bits.into());
        let upper = self.out.arithmetic(Binary::Shr, product.clone(), count);
        for (letter, value) in [('a', product), ('d', upper)] {
            let value = self.out.scalar(value, &half);
            self.set(Register::Named(letter), bits, Some(value));
        }
        self.compared = None;
        Some(())
    }
}
