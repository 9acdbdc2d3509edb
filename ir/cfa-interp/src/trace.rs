// SPDX-License-Identifier: Apache-2.0
//! Dynamic symbolic execution (Godefroid, Klarlund and Sen, *DART*, 2005): the branch conditions of
//! one run as terms over its inputs.
//!
//! Floating-point numbers are concretised, and so are addresses outside of small static tables. A trace only suggests inputs for further
//! runs, so no verdict depends on it.

use cfa::{BinOp, CmpOp, EdgeId, IntTy, RegionId};
use rustc_hash::FxHashMap;

use crate::code::{Instr, Reg, RegTy};
use crate::{Inputs, Interpreter};

/// The maximum number of instructions that a symbolic trace covers. `MAX_TERMS` also limits its
/// length.
const MAX_INSTRUCTIONS: u64 = 1 << 18;
const MAX_TERMS: usize = 1 << 16;
/// The most entries that a lookup table in a symbolic trace may have.
const MAX_ENTRIES: u64 = 256;

/// An index into [`Trace::terms`].
pub type TermId = usize;

/// An operation on words of 64 bits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TermKind {
    /// A constant, whose value is in `Term::value`.
    Constant,
    /// A symbolic input of the given type, identified by the position of its request in the run.
    /// Requests for values and for bytes are counted together, from 0.
    Input(usize, IntTy),
    /// The low bits of a word, extended as a value of the type.
    Wrap(IntTy, TermId),
    /// An operator, on signed operands if the flag is set.
    Binary(BinOp, bool, TermId, TermId),
    /// A comparison, of signed operands if the flag is set. It yields 0 or 1.
    Compare(CmpOp, bool, TermId, TermId),
    /// The second operand if the first one is not 0, else the third.
    Select(TermId, TermId, TermId),
    /// The entry at an address in the table with this index in [`Trace::tables`].
    Lookup(usize, TermId),
}

impl TermKind {
    /// The terms that the operation reads.
    pub fn operands(self) -> impl Iterator<Item = TermId> {
        let (operands, count) = match self {
            Self::Constant | Self::Input(..) => ([0; 3], 0),
            Self::Wrap(_, a) | Self::Lookup(_, a) => ([a; 3], 1),
            Self::Binary(_, _, a, b) | Self::Compare(_, _, a, b) => ([a, b, b], 2),
            Self::Select(cond, a, b) => ([cond, a, b], 3),
        };
        operands.into_iter().take(count)
    }
}

/// A symbolic expression over the inputs of a concolic run, with its concrete value in that run.
#[derive(Clone, Copy, Debug)]
pub struct Term {
    /// How the term is computed.
    pub kind: TermKind,
    /// The term's value in the run.
    pub value: u64,
    /// The inputs that the term depends on, hashed to one bit each.
    pub inputs: u128,
}

/// A conditional jump that depends on inputs.
#[derive(Clone, Copy, Debug)]
pub struct Decision {
    /// The term that the jump tests, which is a [`TermKind::Compare`].
    pub condition: TermId,
    /// Identifies the jump.
    pub site: u32,
    /// Identifies the call of the function that contains the jump.
    pub caller: u32,
}

/// The symbolic trace of a run, or of a prefix of a long one.
#[derive(Default, Debug)]
pub struct Trace {
    /// The terms; operands precede their uses.
    pub terms: Vec<Term>,
    /// The static objects that are read at symbolic addresses, when first read: the address and the value with which
    /// each run of equal entries begins, in ascending order.
    pub tables: Vec<Vec<(u64, u64)>>,
    /// The path condition.
    pub decisions: Vec<Decision>,
    /// The number of instructions that were executed.
    pub instructions: u64,
}

impl Interpreter {
    /// Runs the program concolically, past all targets, and returns the symbolic terms and path
    /// condition. The trace of a long run is cut off. The symbolic inputs are the uninitialised
    /// bytes, and the values of the edges that `is_symbolic` accepts.
    pub fn trace(
        &mut self,
        inputs: &mut dyn Inputs,
        is_symbolic: &dyn Fn(EdgeId) -> bool,
    ) -> Trace {
        let mut tracer = Tracer {
            registers: vec![None; self.code.registers.initial.len()],
            machine: self,
            inputs,
            is_symbolic,
            trace: Trace::default(),
            saved: Vec::new(),
            bytes: FxHashMap::default(),
            tables: FxHashMap::default(),
            requests: 0,
            symbols: 0,
        };
        while tracer.trace.instructions < MAX_INSTRUCTIONS
            && tracer.trace.terms.len() < MAX_TERMS
            && tracer.step().is_some()
        {
            tracer.trace.instructions += 1;
        }
        tracer.trace
    }
}

/// An address in a shadow region or in the memory of the program.
type Location = (Option<RegionId>, u64);

/// The symbolic state. A term counts only while its value is the concrete one, so instructions
/// without a symbolic counterpart need not remove it.
struct Tracer<'a> {
    machine: &'a mut Interpreter,
    inputs: &'a mut dyn Inputs,
    is_symbolic: &'a dyn Fn(EdgeId) -> bool,
    trace: Trace,
    registers: Vec<Option<TermId>>,
    saved: Vec<Option<TermId>>,
    /// The stored term of each symbolic byte, and the number of the byte in it.
    bytes: FxHashMap<Location, (TermId, u64)>,
    /// The index of each table, by object and type.
    tables: FxHashMap<(u64, IntTy), usize>,
    requests: usize,
    symbols: u32,
}

/// The content of a register, with its term if it depends on inputs.
#[derive(Clone, Copy)]
struct Operand {
    value: u64,
    term: Option<TermId>,
}

impl Operand {
    const ZERO: Self = Self { value: 0, term: None };
}

impl Tracer<'_> {
    /// Executes an instruction; `None` if the run has ended.
    fn step(&mut self) -> Option<()> {
        use {BinOp::*, CmpOp::*, RegTy::*};
        match self.machine.code.instrs[self.machine.pc] {
            Instr::Copy(d, a) => self.assign(d, [a], |_, [a], _| a),
            Instr::AddI32(d, a, b) => self.binary(Add, I32, d, [a, b]),
            Instr::AddU32(d, a, b) => self.binary(Add, U32, d, [a, b]),
            Instr::Add64(d, a, b) => self.binary(Add, U64, d, [a, b]),
            Instr::SubI32(d, a, b) => self.binary(Sub, I32, d, [a, b]),
            Instr::SubU32(d, a, b) => self.binary(Sub, U32, d, [a, b]),
            Instr::Sub64(d, a, b) => self.binary(Sub, U64, d, [a, b]),
            Instr::MulI32(d, a, b) => self.binary(Mul, I32, d, [a, b]),
            Instr::MulU32(d, a, b) => self.binary(Mul, U32, d, [a, b]),
            Instr::Mul64(d, a, b) => self.binary(Mul, U64, d, [a, b]),
            Instr::And(d, a, b) => self.binary(BitAnd, U64, d, [a, b]),
            Instr::Or(d, a, b) => self.binary(BitOr, U64, d, [a, b]),
            Instr::Xor(d, a, b) => self.binary(BitXor, U64, d, [a, b]),
            Instr::Div(kind, d, a, b) => self.binary(Div, kind, d, [a, b]),
            Instr::Rem(kind, d, a, b) => self.binary(Rem, kind, d, [a, b]),
            Instr::Shl(kind, d, a, b) => self.binary(Shl, kind, d, [a, b]),
            Instr::Shr(kind, d, a, b) => self.binary(Shr, kind, d, [a, b]),
            Instr::Wrap(kind, d, a) => self.assign(d, [a], |this, [a], _| this.wrap(kind, a)),
            Instr::Complement(kind, d, a) => self.assign(d, [a], |this, [a], value| {
                let complement = this.with_constant(BitXor, a, u64::MAX, value);
                this.wrap(kind, complement)
            }),
            Instr::Eq(d, a, b) => self.compare(Eq, false, d, [a, b]),
            Instr::Ne(d, a, b) => self.compare(Ne, false, d, [a, b]),
            Instr::LtS(d, a, b) => self.compare(Lt, true, d, [a, b]),
            Instr::LeS(d, a, b) => self.compare(Le, true, d, [a, b]),
            Instr::LtU(d, a, b) => self.compare(Lt, false, d, [a, b]),
            Instr::LeU(d, a, b) => self.compare(Le, false, d, [a, b]),
            Instr::Not(d, a) => self.assign(d, [a], |this, [a], _| this.test(Eq, a)),
            Instr::BothTrue(d, a, b) => self.logical(BitAnd, d, [a, b]),
            Instr::AnyTrue(d, a, b) => self.logical(BitOr, d, [a, b]),
            Instr::Select(d, c, a, b) => self.assign(d, [c, a, b], |this, [c, a, b], value| {
                this.push(TermKind::Select(c, a, b), value)
            }),
            Instr::JumpZero(a, _) => self.decide(Eq, false, [self.read(a), Operand::ZERO]),
            Instr::JumpNonzero(a, _) => self.decide(Ne, false, [self.read(a), Operand::ZERO]),
            Instr::JumpEq(a, b, _) => self.decide(Eq, false, [self.read(a), self.read(b)]),
            Instr::JumpNe(a, b, _) => self.decide(Ne, false, [self.read(a), self.read(b)]),
            Instr::JumpLtS(a, b, _) => self.decide(Lt, true, [self.read(a), self.read(b)]),
            Instr::JumpLeS(a, b, _) => self.decide(Le, true, [self.read(a), self.read(b)]),
            Instr::JumpLtU(a, b, _) => self.decide(Lt, false, [self.read(a), self.read(b)]),
            Instr::JumpLeU(a, b, _) => self.decide(Le, false, [self.read(a), self.read(b)]),
            Instr::Load(kind, d, a) | Instr::LoadLazy(kind, d, a, _) => self.load(kind, d, a, None),
            Instr::ShadowLoad(kind, d, a, region) => self.load(kind, d, a, Some(region)),
            Instr::Store(kind, a, value) => self.store(kind, a, value, None),
            Instr::ShadowStore(kind, a, value, region) => self.store(kind, a, value, Some(region)),
            Instr::Input(kind, d) => {
                let is_symbolic = (self.is_symbolic)(self.machine.code.places[self.machine.pc]);
                self.execute()?;
                let value = self.read(d).value;
                self.registers[d as usize] = is_symbolic.then(|| self.input(kind, value));
                self.requests += 1;
                Some(())
            }
            Instr::Save(func) => {
                let frame = self.machine.code.registers.frames[func.index()];
                self.saved.extend_from_slice(&self.registers[frame.start..frame.end]);
                self.execute()
            }
            Instr::Restore(func) => {
                let frame = self.machine.code.registers.frames[func.index()];
                let saved = self.saved.split_off(self.saved.len() - (frame.end - frame.start));
                self.registers[frame.start..frame.end].copy_from_slice(&saved);
                self.execute()
            }
            Instr::Target(_) if self.machine.code.passes_targets => {
                self.machine.pc += 1;
                Some(())
            }
            _ => self.execute(),
        }
    }

    fn execute(&mut self) -> Option<()> {
        self.machine.single_step(self.inputs).then_some(())
    }

    fn read(&self, reg: Reg) -> Operand {
        let value = self.machine.registers[reg as usize];
        let term = self.registers[reg as usize];
        Operand { value, term: term.filter(|&term| self.value(term) == value) }
    }

    fn value(&self, term: TermId) -> u64 {
        self.trace.terms[term].value
    }

    fn push(&mut self, kind: TermKind, value: u64) -> TermId {
        let inputs = match kind {
            TermKind::Input(..) => 1 << (self.symbols % u128::BITS),
            _ => kind.operands().fold(0, |all, term| all | self.trace.terms[term].inputs),
        };
        self.trace.terms.push(Term { kind, value, inputs });
        self.trace.terms.len() - 1
    }

    /// Creates the symbolic term for the input that is being requested, which has the type `kind`
    /// and the concrete `value`.
    fn input(&mut self, kind: RegTy, value: u64) -> TermId {
        self.symbols += 1;
        self.push(TermKind::Input(self.requests, kind.ty()), value)
    }

    /// The terms of `operands`, with new constant terms for the concrete ones. `None` if all
    /// operands are concrete.
    fn terms<const N: usize>(&mut self, operands: [Operand; N]) -> Option<[TermId; N]> {
        operands.iter().find(|operand| operand.term.is_some())?;
        Some(operands.map(|it| it.term.unwrap_or_else(|| self.push(TermKind::Constant, it.value))))
    }

    /// Executes an instruction that writes `target`. If an operand is symbolic, `term` builds the
    /// term of the result from the operands' terms and the concrete result. `None` if the run has
    /// ended.
    fn assign<const N: usize>(
        &mut self,
        target: Reg,
        operands: [Reg; N],
        term: impl FnOnce(&mut Self, [TermId; N], u64) -> TermId,
    ) -> Option<()> {
        let terms = self.terms(operands.map(|reg| self.read(reg)));
        self.execute()?;
        let value = self.read(target).value;
        self.registers[target as usize] = terms.map(|terms| term(self, terms, value));
        Some(())
    }

    fn wrap(&mut self, kind: RegTy, term: TermId) -> TermId {
        if kind.bytes() == 8 {
            return term;
        }
        self.push(TermKind::Wrap(kind.ty(), term), kind.wrap(self.value(term)))
    }

    fn with_constant(&mut self, op: BinOp, term: TermId, constant: u64, result: u64) -> TermId {
        let constant = self.push(TermKind::Constant, constant);
        self.push(TermKind::Binary(op, false, term, constant), result)
    }

    /// The comparison of a term with 0.
    fn test(&mut self, op: CmpOp, term: TermId) -> TermId {
        let zero = self.push(TermKind::Constant, 0);
        self.comparison(op, false, [term, zero])
    }

    fn comparison(&mut self, op: CmpOp, signed: bool, [a, b]: [TermId; 2]) -> TermId {
        let kind = if signed { RegTy::I64 } else { RegTy::U64 };
        let [left, right] = [a, b].map(|term| kind.value(self.value(term)));
        let holds = match op {
            CmpOp::Eq => left == right,
            CmpOp::Ne => left != right,
            CmpOp::Lt => left < right,
            CmpOp::Le => left <= right,
        };
        self.push(TermKind::Compare(op, signed, a, b), holds.into())
    }

    fn binary(&mut self, op: BinOp, kind: RegTy, target: Reg, operands: [Reg; 2]) -> Option<()> {
        self.assign(target, operands, |this, [a, b], value| {
            let wide = this.push(TermKind::Binary(op, kind.ty().signed, a, b), value);
            this.wrap(kind, wide)
        })
    }

    fn compare(&mut self, op: CmpOp, signed: bool, target: Reg, operands: [Reg; 2]) -> Option<()> {
        self.assign(target, operands, |this, terms, _| this.comparison(op, signed, terms))
    }

    fn logical(&mut self, op: BinOp, target: Reg, operands: [Reg; 2]) -> Option<()> {
        self.assign(target, operands, |this, terms, value| {
            let [a, b] = terms.map(|term| this.test(CmpOp::Ne, term));
            this.push(TermKind::Binary(op, false, a, b), value)
        })
    }

    fn decide(&mut self, op: CmpOp, signed: bool, operands: [Operand; 2]) -> Option<()> {
        if let Some(terms) = self.terms(operands) {
            let condition = self.comparison(op, signed, terms);
            if self.trace.terms[condition].inputs != 0 {
                let caller = self.machine.calls.last().copied().unwrap_or(0);
                let site = self.machine.pc as u32;
                self.trace.decisions.push(Decision { condition, site, caller });
            }
        }
        self.execute()
    }

    fn store(
        &mut self,
        kind: RegTy,
        addr: Reg,
        value: Reg,
        region: Option<RegionId>,
    ) -> Option<()> {
        let (addr, term) = (self.read(addr).value, self.read(value).term);
        for at in 0..kind.bytes() as u64 {
            let location = (region, addr.wrapping_add(at));
            match term {
                Some(term) => self.bytes.insert(location, (term, at)),
                None => self.bytes.remove(&location),
            };
        }
        self.execute()
    }

    fn load(
        &mut self,
        kind: RegTy,
        target: Reg,
        addr: Reg,
        region: Option<RegionId>,
    ) -> Option<()> {
        let (addr, size) = (self.read(addr), kind.bytes() as u64);
        let location = |at: u64| (region, addr.value.wrapping_add(at));
        let is_undefined = |this: &Self, at: u64| {
            region.is_none() && this.machine.memory.is_undefined(location(at).1)
        };
        let undefined = Vec::from_iter((0..size).filter(|&at| is_undefined(self, at)));
        self.execute()?;
        let value = self.read(target).value;
        for at in undefined {
            if !is_undefined(self, at) {
                let input = self.input(RegTy::U8, value >> (8 * at) & 0xff);
                self.bytes.insert(location(at), (input, 0));
                self.requests += 1;
            }
        }
        let mut stored = [None; 8];
        (0..size).for_each(|at| stored[at as usize] = self.bytes.get(&location(at)).copied());
        let term = match stored[0] {
            _ if stored == [None; 8] => addr.term.filter(|_| region.is_none()).map(|address| {
                // Even a concretised entry keeps a term, so that its comparisons are recorded.
                let table = self.table(kind, addr.value);
                self.push(
                    table.map_or(TermKind::Constant, |it| TermKind::Lookup(it, address)),
                    value,
                )
            }),
            Some((whole, _)) if (0..size).all(|at| stored[at as usize] == Some((whole, at))) => {
                Some(whole)
            }
            _ => Some(self.assemble(value, stored)),
        };
        self.registers[target as usize] = term.map(|term| self.wrap(kind, term));
        Some(())
    }

    /// The index in the trace of the lookup table for loads of type `kind` from the global object
    /// that contains `address`. The table is built on first use. `None` if there is no such object
    /// or it is too large.
    fn table(&mut self, kind: RegTy, address: u64) -> Option<usize> {
        let (objects, width) = (&self.machine.code.global_objects, kind.bytes() as u64);
        let &(start, size) = objects[..objects.partition_point(|it| it.0 <= address)].last()?;
        if address - start >= size || size > MAX_ENTRIES * width {
            return None;
        }
        Some(*self.tables.entry((start, kind.ty())).or_insert_with(|| {
            let entry = |at| Some((at, self.machine.peek(at, kind.ty())? as u64));
            let addresses = (start..start + size).step_by(width as usize);
            let mut entries = Vec::from_iter(addresses.filter_map(entry));
            entries.dedup_by_key(|(_, value)| *value);
            self.trace.tables.push(entries);
            self.trace.tables.len() - 1
        }))
    }

    /// Builds the term for a loaded word with the concrete `value`. For each symbolic byte,
    /// `stored` gives the term that was stored there and the byte's position in that term.
    fn assemble(&mut self, value: u64, stored: [Option<(TermId, u64)>; 8]) -> TermId {
        let parts = (0..).step_by(8).zip(stored).filter_map(|(to, part)| Some((to, part?)));
        let concrete = parts.clone().fold(value, |rest, (to, _)| rest & !(0xff << to));
        let mut word = self.push(TermKind::Constant, concrete);
        for (to, (term, at)) in parts {
            let low = self.with_constant(BinOp::Shr, term, 8 * at, self.value(term) >> (8 * at));
            let byte = self.wrap(RegTy::U8, low);
            let placed = self.with_constant(BinOp::Shl, byte, to, self.value(byte) << to);
            let union = self.value(word) | self.value(placed);
            word = self.push(TermKind::Binary(BinOp::BitOr, false, word, placed), union);
        }
        word
    }
}
