// SPDX-License-Identifier: Apache-2.0
//! Executes a template on symbolic registers, and emits the code for its effects.

use std::collections::{BTreeMap, BTreeSet};

use c_expand::{Place, Val, places};
use c_sema::types::Type;
use cfa::firmware::{External, ProcessorState};
use cfa::{Architecture, BinOp, ExprId, HavocOrigin, IntTy, ObjectOp, Op, Query};

use crate::instructions::{self, Meaning, Space, Update};
use crate::processor::{self, SREG_I, Special};
use crate::statement::Operand;
use crate::template::{Statement, Template, literal};
use crate::{Host, STATE_TYPE};

/// The result of [`translate`]: the values that a template computes, and how completely the emitted
/// code models the template.
#[derive(Default)]
pub(crate) struct Translation {
    /// The value of each output afterwards, if it is known.
    pub(crate) outputs: Vec<Option<Val>>,
    /// Whether the emitted code models all effects of the template, apart from those on its
    /// outputs.
    pub(crate) is_complete: bool,
    /// The first mnemonic that may unmask interrupts in a way that the emitted code does not model.
    pub(crate) unmasking: Option<String>,
    /// The result of a naked function, if it is known.
    pub(crate) result: Option<Val>,
}

/// A general-purpose register whose value is tracked while a template is translated.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Register {
    /// The register of the operand with this index.
    Operand(usize),
    /// A register that the template names.
    Named(String),
}

/// A decoded instruction: the mnemonic is modelled, and the operands have supported forms.
enum Instruction<'t> {
    Nothing,
    Move(Register, &'t str),
    Bits(c_expand::arith::BitFunction, Register, &'t str),
    Arithmetic(BinOp, Register, [&'t str; 2]),
    Load {
        ty: IntTy,
        to: Register,
        address: Address,
        is_exclusive: bool,
    },
    Store {
        ty: IntTy,
        from: &'t str,
        address: Address,
        status: Option<Register>,
    },
    ClearExclusive,
    LoadFromFlash {
        to: Register,
        bytes: u32,
        pointer: usize,
    },
    /// Reads a special register, writes it, or both.
    Special {
        to: Option<Register>,
        register: Special,
        update: Option<(Update, Source<'t>)>,
    },
}

enum Source<'t> {
    Text(&'t str),
    Number(i128),
}

/// The address of an access.
#[derive(Clone, Copy)]
enum Address {
    /// A base register plus a displacement, as (index of the input operand that is the base, offset
    /// in bytes).
    Based(usize, i128),
    /// The address of a memory operand, as (operand index, address).
    Of(usize, ExprId),
}

/// Emits CFA code for the instructions of `template` that are modelled, and reports what remains
/// unknown. If the template is the body of a naked function without its return, `arguments` are the
/// function's arguments.
pub(crate) fn translate(
    out: &mut impl Host,
    template: &Template,
    operands: &[Operand],
    arguments: Option<Vec<Val>>,
) -> Translation {
    let architecture = template.architecture;
    let word = match architecture {
        Architecture::Avr => STATE_TYPE,
        _ => out.machine().size_type(),
    };
    let mut machine = Machine {
        out,
        operands,
        word,
        registers: BTreeMap::new(),
        overwritten: BTreeSet::new(),
        is_r1_clear: !template.statements.iter().any(Statement::may_change_r1),
        unmasking: None,
    };
    let mut rest = &template.statements[..];
    // The first arguments and the result are in these registers.
    let prefix = if architecture == Architecture::Arm { "r" } else { "a" };
    let returns = arguments.is_some();
    if let Some(arguments) = arguments {
        for (number, value) in arguments.into_iter().enumerate().take(4) {
            if machine.bits_of(&value).is_none_or(|bits| bits > word.bits) {
                break;
            }
            // RV64 extends the sign of a 32-bit argument even if it is unsigned.
            let is_extended = word.bits == 64 && machine.bits_of(&value) == Some(32);
            let value = if is_extended {
                machine.out.convert(value, &Type::Int(IntTy::INT))
            } else {
                value
            };
            let value = machine.out.convert(value, &Type::Int(word));
            machine.registers.insert(Register::Named(format!("{prefix}{number}")), value);
        }
    }
    let mut decoded = Vec::new();
    while let Some(statement) = rest.first() {
        let (instructions, count) = machine.decode_first(rest);
        decoded.push((statement, instructions));
        rest = &rest[count..];
    }
    let has_branch = decoded.iter().any(|(it, _)| instructions::may_branch(it, architecture));
    let is_complete = decoded.iter().all(|(_, instructions)| instructions.is_some());
    if has_branch {
        machine.registers.clear();
        processor::take_time(machine.out, decoded[0].0);
        decoded.iter().for_each(|(statement, own)| machine.skip(statement, own.as_deref()));
    } else {
        machine.load_inputs();
        for (statement, instructions) in &decoded {
            processor::take_time(machine.out, statement);
            // The lowering stands for all accesses of a template that is not complete.
            match instructions.as_deref().filter(|own| is_complete || !own.iter().any(is_access)) {
                Some(own) => own.iter().for_each(|it| machine.execute(statement, it)),
                None => machine.skip(statement, instructions.as_deref()),
            }
        }
    }
    let outputs = (0..operands.len()).filter(|&at| operands[at].output.is_some());
    let outputs = outputs.map(|at| machine.output(at)).collect();
    let is_known = returns && is_complete && !has_branch;
    let result = if is_known { machine.value(&format!("{prefix}0"), word.bits) } else { None };
    Translation { outputs, is_complete, unmasking: machine.unmasking, result }
}

fn is_access(instruction: &Instruction<'_>) -> bool {
    matches!(instruction, Instruction::Load { .. } | Instruction::Store { .. })
}

struct Machine<'m, H> {
    out: &'m mut H,
    operands: &'m [Operand],
    /// The type of a register.
    word: IntTy,
    /// The known values of registers. A value that is narrower than its register says nothing about
    /// the other bits.
    registers: BTreeMap<Register, Val>,
    /// The indices of the inputs whose values may be lost, because they may share a register with
    /// an output that has been written.
    overwritten: BTreeSet<usize>,
    /// Whether AVR's `__zero_reg__` still holds 0.
    is_r1_clear: bool,
    unmasking: Option<String>,
}

impl<H: Host> Machine<'_, H> {
    fn architecture(&self) -> Architecture {
        self.out.machine().architecture
    }

    /// The index of the operand that a reference such as `%1` denotes. An input that is tied to an
    /// output yields the index of the output.
    fn operand(&self, text: &str) -> Option<usize> {
        let digits = text.strip_prefix('%')?;
        // RISC-V's `%z1` is the register `zero` for the constant 0.
        let index: usize = digits.strip_prefix('z').unwrap_or(digits).parse().ok()?;
        Some(self.operands.get(index)?.constraint.parse().unwrap_or(index))
    }

    /// The value of a number, or of an input that is a constant.
    fn number(&mut self, text: &str) -> Option<i128> {
        let Some(index) = self.operand(text.trim_start_matches('#')) else { return literal(text) };
        match *self.operands.get(index)? {
            Operand {
                output: None, value: Some(Val::Int(value, _)), is_in_memory: false, ..
            } if !self.overwritten.contains(&index) => self.out.exprs().as_const(value),
            _ => None,
        }
    }

    /// A register that an instruction may write: an output, or one without a special purpose.
    fn destination(&self, text: &str) -> Option<Register> {
        if let Some(index) = self.operand(text) {
            let is_output =
                self.operands[index].output.is_some() && !self.operands[index].is_in_memory;
            return is_output.then_some(Register::Operand(index));
        }
        let numbered = |prefix, count| {
            let number = text.strip_prefix(prefix).and_then(|it: &str| it.parse::<u32>().ok());
            number.is_some_and(|number| number < count)
        };
        let is_plain = match self.architecture() {
            Architecture::Arm => numbered("r", 13),
            Architecture::Avr => numbered("r", 28) || text == "__tmp_reg__",
            _ => numbered("t", 7) || numbered("a", 8) || matches!(text, "zero" | "x0"),
        };
        is_plain.then(|| Register::Named(if text == "__tmp_reg__" { "r0" } else { text }.into()))
    }

    /// Parses an address of the form `[%1,#4]` or `4(%1)`, or a reference to a memory operand;
    /// `None` for other forms.
    fn address(&mut self, text: &str) -> Option<Address> {
        if let Some(index) = self.operand(text) {
            return self.operands[index]
                .address
                .filter(|_| self.operands[index].is_in_memory)
                .map(|address| Address::Of(index, address));
        }
        let (base, offset) = if self.architecture() == Architecture::Arm {
            let inner = text.strip_prefix('[')?.strip_suffix(']')?;
            inner.split_once(",#").unwrap_or((inner, ""))
        } else {
            let (offset, base) = text.strip_suffix(')')?.split_once('(')?;
            (base, offset)
        };
        let offset = if offset.is_empty() { 0 } else { self.number(offset)? };
        let base = self.operand(base)?;
        let Operand { output: None, is_in_memory: false, value: Some(value), .. } =
            &self.operands[base]
        else {
            return None;
        };
        (self.bits_of(value)? == self.word.bits).then_some(Address::Based(base, offset))
    }

    /// The width of an integer or a pointer.
    fn bits_of(&self, value: &Val) -> Option<u32> {
        match value {
            Val::Int(_, ty @ (Type::Int(_) | Type::Pointer(_))) => {
                Some(ty.storage(self.out.machine())?.bits)
            }
            _ => None,
        }
    }

    /// Decodes the start of `statements`. Returns the instructions, if they are understood, and the
    /// number of statements consumed.
    fn decode_first<'t>(
        &mut self,
        statements: &'t [Statement],
    ) -> (Option<Vec<Instruction<'t>>>, usize) {
        match instructions::meaning(&statements[0].mnemonic, self.architecture()) {
            Some(Meaning::LoadFromFlash) => match self.load_from_flash(statements) {
                Some((instruction, count)) => (Some(vec![instruction]), count),
                None => (None, 1),
            },
            // An AVR executes one more instruction before it takes an interrupt.
            _ if matches!(statements, [one, next, ..] if one.mnemonic == "sei" && next.mnemonic == "cli") => {
                (Some(vec![Instruction::Nothing]), 1)
            }
            meaning => (meaning.and_then(|meaning| self.decode(meaning, &statements[0])), 1),
        }
    }

    /// Decodes an AVR load from program memory at the start of `statements`, and returns it with
    /// the number of statements consumed. The forms are `lpm %0, Z`, `lpm`, and a sequence for the
    /// bytes of a wider output, such as `lpm %A0, Z+` and `lpm %B0, Z`.
    fn load_from_flash<'t>(&self, statements: &[Statement]) -> Option<(Instruction<'t>, usize)> {
        let pointer = self.operands.iter().position(|operand| operand.constraint.ends_with('z'))?;
        let (to, bytes) = match &statements[0].operands[..] {
            [] => (self.destination("r0")?, 1),
            [to, from]
                if from == "z"
                    && let Some(to) = self.destination(to) =>
            {
                (to, 1)
            }
            [first, _] => {
                let number = first.strip_prefix("%a")?;
                let to @ Register::Operand(index) = self.destination(&format!("%{number}"))? else {
                    return None;
                };
                let bytes =
                    self.operands[index].output.as_ref()?.storage(self.out.machine())?.bits / 8;
                for (at, part) in (0..bytes).zip('a'..) {
                    let Statement { mnemonic, operands, .. } = statements.get(at as usize)?;
                    let [to, from] = &operands[..] else { return None };
                    let advances = from == "z+" || from == "z" && at + 1 == bytes;
                    (mnemonic == "lpm" && *to == format!("%{part}{number}") && advances)
                        .then_some(())?;
                }
                (to, bytes)
            }
            _ => return None,
        };
        Some((Instruction::LoadFromFlash { to, bytes, pointer }, bytes as usize))
    }

    fn decode<'t>(
        &mut self,
        meaning: Meaning,
        statement: &'t Statement,
    ) -> Option<Vec<Instruction<'t>>> {
        let operands = Vec::from_iter(statement.operands.iter().map(String::as_str));
        let write = |register, update, source| Instruction::Special {
            to: None,
            register,
            update: Some((update, source)),
        };
        Some(vec![match (meaning, &operands[..]) {
            // This breakpoint is a call of the debugger's library.
            (Meaning::Hint, [code])
                if statement.mnemonic == "bkpt"
                    && self.number(code).is_none_or(|it| it == 0xab) =>
            {
                return None;
            }
            (Meaning::Hint, _) => Instruction::Nothing,
            (Meaning::Move, &[to, from]) => Instruction::Move(self.destination(to)?, from),
            (Meaning::Bits(function), &[to, from]) => {
                Instruction::Bits(function, self.destination(to)?, from)
            }
            (Meaning::Arithmetic(op), &[to @ left, right] | &[to, left, right]) => {
                Instruction::Arithmetic(op, self.destination(to)?, [left, right])
            }
            (Meaning::Load(ty) | Meaning::LoadExclusive(ty), &[to, address]) => {
                let is_exclusive = matches!(meaning, Meaning::LoadExclusive(_));
                Instruction::Load {
                    ty,
                    to: self.destination(to)?,
                    address: self.address(address)?,
                    is_exclusive,
                }
            }
            (Meaning::Store(ty), &[from, address]) => {
                Instruction::Store { ty, from, address: self.address(address)?, status: None }
            }
            (Meaning::StoreExclusive(ty), &[status, from, address]) => {
                let status = Some(self.destination(status)?);
                Instruction::Store { ty, from, address: self.address(address)?, status }
            }
            (Meaning::ClearExclusive, []) => Instruction::ClearExclusive,
            (Meaning::Mask(masks), []) if self.architecture() == Architecture::Avr => {
                let update = if masks { Update::Clear } else { Update::Set };
                write(Special::Status(SREG_I), update, Source::Number(SREG_I))
            }
            (Meaning::Mask(masks), [flags]) => {
                let states = [('i', ProcessorState::Mask), ('f', ProcessorState::FaultMask)];
                let states = states.into_iter().filter(|(flag, _)| flags.contains(*flag));
                let value = || Source::Number(masks.into());
                return Some(
                    states
                        .map(|(_, it)| write(Special::Flag(it), Update::Assign, value()))
                        .collect(),
                );
            }
            (Meaning::Read(space), &[to, register]) => {
                let register = self.special(space, register)?;
                Instruction::Special { to: Some(self.destination(to)?), register, update: None }
            }
            (Meaning::Write(space, update), &[register, from]) => {
                write(self.special(space, register)?, update, Source::Text(from))
            }
            (Meaning::Exchange(update), &[to, register, from]) => Instruction::Special {
                to: Some(self.destination(to)?),
                register: self.special(Space::Processor, register)?,
                update: Some((update, Source::Text(from))),
            },
            (Meaning::WriteBit(update), &[port, bit]) => {
                let bit = self.number(bit).filter(|bit| (0..8).contains(bit))?;
                write(self.special(Space::Port, port)?, update, Source::Number(1 << bit))
            }
            _ => return None,
        }])
    }

    fn special(&mut self, space: Space, text: &str) -> Option<Special> {
        let number = self.number(text);
        Special::of(self.out, space, text, number)
    }

    fn load_inputs(&mut self) {
        for (index, operand) in self.operands.iter().enumerate() {
            if let Operand { value: Some(value), is_in_memory: false, constraint, .. } = operand {
                let own = constraint.parse().unwrap_or(index);
                self.registers.insert(Register::Operand(own), value.clone());
            }
        }
    }

    /// The value of the source operand `text`; `None` unless at least its lowest `bits` bits are
    /// known.
    fn value(&mut self, text: &str, bits: u32) -> Option<Val> {
        let is_zero = matches!(text, "zero" | "x0") || text == "__zero_reg__" && self.is_r1_clear;
        let zero = is_zero.then_some(0);
        if let Some(number) = zero.or_else(|| self.number(text)) {
            return Some(self.out.constant(number, Type::Int(self.word)));
        }
        let register = match self.operand(text) {
            Some(index) if self.overwritten.contains(&index) => return None,
            Some(index) => Register::Operand(index),
            None => self.destination(text)?,
        };
        let value = self.registers.get(&register)?.clone();
        // Of an operand in several registers, the first one has the low bits.
        let is_single = !self.out.machine().big_endian || self.bits_of(&value)? <= self.word.bits;
        (self.bits_of(&value)? >= bits && is_single).then_some(value)
    }

    fn integer(&mut self, text: &str, ty: IntTy) -> Option<ExprId> {
        let value = self.value(text, ty.bits)?;
        Some(self.out.scalar(value, &Type::Int(ty)))
    }

    /// The value of the source operand `text` in the type `ty` if it is known, and otherwise an
    /// unmodelled value.
    fn any_integer(&mut self, text: &str, ty: IntTy) -> ExprId {
        self.integer(text, ty).unwrap_or_else(|| {
            let value = self.out.unmodelled("result of inline assembly", &Type::Int(ty));
            self.out.scalar(value, &Type::Int(ty))
        })
    }

    fn set(&mut self, register: &Register, value: Option<Val>) {
        // A variable may be bound to a named register, except to the temporary one of AVR.
        if let Register::Named(name) = register
            && !matches!(name.as_str(), "zero" | "x0")
            && (name != "r0" || self.architecture() != Architecture::Avr)
        {
            self.registers.retain(|other, _| matches!(other, Register::Named(_)));
        }
        self.registers.remove(register);
        self.registers.extend(value.map(|value| (register.clone(), value)));
        // Without `&`, the compiler may give an output the register of an input.
        if matches!(*register, Register::Operand(index) if !self.operands[index].constraint.contains(['&', '+']))
        {
            let is_exposed =
                |it: &Operand| it.is_in_memory || it.output.is_none() && !it.is_immediate();
            let inputs = self.operands.iter().enumerate().filter(|(_, it)| is_exposed(it));
            self.overwritten.extend(inputs.map(|(index, _)| index));
        }
    }

    fn set_word(&mut self, register: &Register, value: Option<ExprId>) {
        let value = value.map(|value| {
            let value = self.out.exprs().cast(value, self.word);
            Val::Int(
                if self.out.exprs().is_constant(value) { value } else { self.out.saved(value) },
                Type::Int(self.word),
            )
        });
        self.set(register, value);
    }

    fn place(&mut self, address: Address) -> Place {
        let (Address::Of(index, _) | Address::Based(index, _)) = address;
        if self.overwritten.contains(&index) {
            let what =
                "inline assembly that writes an output without '&' before it uses an address";
            self.out.refuse(cfa::Construct::asynchronous(what));
        }
        Place::Memory(match address {
            Address::Of(_, address) => address,
            Address::Based(base, offset) => {
                let base = self.operands[base].value.clone().expect("it is an input");
                let base = self.out.scalar(base, &Type::Pointer(Type::Void.into()));
                self.out.exprs().displace(base, offset)
            }
        })
    }

    fn set_monitor(&mut self, value: i128) {
        if let Some(var) = self.out.state(ProcessorState::Monitor) {
            let value = self.out.exprs().constant(STATE_TYPE, value);
            self.out.emit(Op::Assign { var, value });
        }
    }

    fn execute(&mut self, statement: &Statement, instruction: &Instruction<'_>) {
        let word = self.word;
        match *instruction {
            Instruction::Nothing => {}
            Instruction::Move(ref to, from) => {
                let value = self.integer(from, word);
                self.set_word(to, value);
            }
            Instruction::Bits(function, ref to, from) => {
                let ty = Type::Int(word);
                let value = self.integer(from, word).map(|value| Val::Int(value, ty.clone()));
                let value = value
                    .map(|it| c_expand::arith::bit_function(self.out, function, it, word, &ty));
                self.set(to, value);
            }
            Instruction::Arithmetic(op, ref to, [left, right]) => {
                let clears = op == BinOp::BitXor && left == right;
                let operands = if clears { ["0"; 2] } else { [left, right] };
                let [left, right] = operands.map(|it| self.integer(it, word));
                let value =
                    left.zip(right).map(|(left, right)| self.out.exprs().binary(op, left, right));
                self.set_word(to, value);
            }
            Instruction::Load { ty, ref to, address, is_exclusive } => {
                if is_exclusive {
                    self.set_monitor(1);
                }
                let place = self.place(address);
                let value = places::load(self.out, &place, ty, None);
                self.set_word(to, Some(value));
            }
            Instruction::Store { ty, from, address, ref status } => {
                let (value, place) = (self.any_integer(from, ty), self.place(address));
                match status {
                    Some(status) => self.store_exclusive(&place, value, status),
                    None => places::store_at(self.out, &place, value),
                }
            }
            Instruction::ClearExclusive => self.set_monitor(0),
            Instruction::LoadFromFlash { ref to, bytes, pointer } => {
                let address = self.value(&format!("%{pointer}"), 16);
                let value =
                    address.map(|it| self.read_flash(it, IntTy { bits: 8 * bytes, signed: false }));
                if bytes > 1 || statement.operands.iter().any(|it| it == "z+") {
                    self.registers.remove(&Register::Operand(pointer));
                }
                self.set(to, value);
            }
            Instruction::Special { ref to, register, ref update } => {
                let old = to.as_ref().and_then(|_| register.read(self.out, word));
                if let Some((update, source)) = update {
                    self.write_special(statement, register, *update, source);
                }
                to.iter().for_each(|to| self.set_word(to, old));
            }
        }
    }

    fn write_special(
        &mut self,
        statement: &Statement,
        register: Special,
        update: Update,
        source: &Source<'_>,
    ) {
        // The masks are in the low byte.
        let ty = if register == Special::Other { self.word } else { STATE_TYPE };
        let value = match *source {
            Source::Number(number) => self.out.exprs().constant(ty, number),
            Source::Text(text) if !register.may_unmask(self.out) => self.any_integer(text, ty),
            Source::Text(text) => match self.integer(text, ty) {
                Some(value) => value,
                None => {
                    self.unmasking.get_or_insert(statement.words[0].clone());
                    return;
                }
            },
        };
        register.write(self.out, update, value);
    }

    /// Emits an exclusive store, which fails after an interrupt and may fail at any time.
    fn store_exclusive(&mut self, place: &Place, value: ExprId, status: &Register) {
        let (begin, word) = (self.out.mark(), self.word);
        let (fails, result) =
            (self.out.temporary(&Type::Bool), self.out.temporary(&Type::Int(word)));
        self.out.variable(fails).truth = true;
        self.out.emit(Op::Havoc {
            var: fails,
            origin: HavocOrigin::External(External::SpuriousFailure),
        });
        let is_open = processor::current(self.out, ProcessorState::Monitor)
            .expect("it always has a variable");
        let exprs = self.out.exprs();
        let (fails, [success, failure]) =
            (exprs.var(fails, STATE_TYPE), [0, 1].map(|it| exprs.constant(word, it)));
        let may_succeed = exprs.not(fails);
        let succeeds = exprs.and(is_open, may_succeed);
        self.out.emit(Op::Assign { var: result, value: failure });
        self.out.when(succeeds, |out| {
            places::store_at(out, place, value);
            out.emit(Op::Assign { var: result, value: success });
        });
        self.set_monitor(0);
        self.out.end_uninterrupted(begin);
        let result = self.out.exprs().var(result, word);
        self.set_word(status, Some(result));
    }

    /// Emits a load from the program memory of an AVR. The result is unmodelled if `address` points
    /// to no object.
    fn read_flash(&mut self, address: Val, ty: IntTy) -> Val {
        let out = &mut *self.out;
        let (addr, word) =
            (out.scalar(address, &Type::Pointer(Type::Void.into())), out.machine().size_type());
        let (size, var) = (out.integer_temporary(word), out.integer_temporary(ty));
        out.emit(ObjectOp::Query { var: size, pointer: addr, query: Query::Size }.into());
        out.emit(Op::Havoc {
            var,
            origin: HavocOrigin::Unmodelled { what: "the contents of program memory".into() },
        });
        out.note_flash_load(var);
        let has_object = out.exprs().var(size, word);
        out.when(has_object, |out| out.emit(Op::Load { var, addr, region: cfa::RegionId::SHARED }));
        Val::Int(out.exprs().var(var, ty), Type::Int(ty))
    }

    /// Forgets what a `statement` that is not translated may change. `instructions` is its
    /// decoding, if the instruction table has one.
    fn skip(&mut self, statement: &Statement, instructions: Option<&[Instruction<'_>]>) {
        let (mnemonic, architecture) = (statement.mnemonic.as_str(), self.architecture());
        let unmasks = |instruction: &Instruction<'_>| matches!(instruction, Instruction::Special { register, update: Some(_), .. } if register.may_unmask(self.out));
        let writes_special = matches!(
            instructions::meaning(mnemonic, architecture),
            Some(Meaning::Write(..) | Meaning::Exchange(_) | Meaning::WriteBit(_))
        );
        // As in `csrrw sp, mscratch, sp`, whose destination is no plain register.
        let is_scratch = mnemonic.starts_with("csrr")
            && statement.operands.get(1).is_some_and(|it| matches!(&**it, "mscratch" | "sscratch"));
        let may_unmask = match instructions {
            Some(instructions) => instructions.iter().any(unmasks),
            None => {
                writes_special && !is_scratch || instructions::may_unmask(mnemonic, architecture)
            }
        };
        if may_unmask {
            self.unmasking.get_or_insert(statement.words[0].clone());
        }
        // A variable may be bound to a register that the statement names, or uses without a name.
        let is_operand =
            |text: &String| text.contains('%') || literal(text).is_some() || text.len() == 1;
        let is_opaque = !statement.operands.iter().all(is_operand)
            || !matches!(architecture, Architecture::Arm | Architecture::Avr | Architecture::RiscV)
            || [".", "mul", "fmul", "lpm", "elpm"].iter().any(|it| mnemonic.starts_with(it));
        if is_opaque {
            self.registers.clear();
        }
        for (index, operand) in self.operands.iter().enumerate() {
            let is_named = statement.words.iter().any(|word| {
                let number =
                    word.strip_prefix('%').map(|it| it.trim_start_matches(char::is_alphabetic));
                number.and_then(|it| self.operand(&format!("%{it}"))) == Some(index)
            });
            let is_implicit = !operand.constraint.ends_with(['r', 'l', 'd']);
            if operand.output.is_some() && (is_named || is_implicit) {
                self.set(&Register::Operand(index), None);
            }
        }
    }

    /// The final value of the output operand `index`, in its C type; `None` unless the output is an
    /// integer or pointer whose bits are all known.
    fn output(&mut self, index: usize) -> Option<Val> {
        let (value, ty) = (
            self.registers.get(&Register::Operand(index))?.clone(),
            self.operands[index].output.as_ref()?,
        );
        let is_integer = matches!(ty, Type::Int(_) | Type::Pointer(_));
        (is_integer && ty.storage(self.out.machine())?.bits <= self.bits_of(&value)?)
            .then(|| self.out.convert(value, ty))
    }
}
