// SPDX-License-Identifier: Apache-2.0
//! The few Thumb instructions that tell what start-up code refers to (Arm, *ARMv7-M Architecture Reference Manual*, 2021, A7.7).

use std::ops::Range;

/// The instruction that branches to itself.
pub(crate) const SPIN: [u8; 2] = [0xfe, 0xe7];
/// The maximum number of instructions that one Thumb `it` (if-then) instruction makes conditional.
const MAX_CONDITIONAL: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Instruction {
    /// `ldr` from an address in the literal pool.
    LoadLiteral(u64),
    /// `adr`, or `ldrd` from the literal pool.
    Address(u64),
    /// `movw`, which loads a 16-bit constant into the low half of a register.
    MoveLow {
        register: usize,
        half: u64,
    },
    /// `movt`, which loads a 16-bit constant into the high half of a register.
    MoveHigh {
        register: usize,
        half: u64,
    },
    /// `bl` or a conditional branch, with the destination address. Execution may also continue with
    /// the next instruction.
    Call(u64),
    /// An unconditional branch, with the destination address. A preceding `it` instruction may
    /// still make the branch conditional.
    Branch(u64),
    /// `bx`, or `pop` with the program counter.
    Return,
    /// `str`, `strb` or `strh` with this constant offset.
    Store(u64),
    /// The instruction `it`, which makes up to four following instructions conditional.
    IfThen,
    /// `nop`, or the zeros between two sections of object files.
    Padding,
    Other,
}

/// An address to which machine code may refer: as the destination of a branch, as a loaded constant
/// or in a store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Target {
    /// The address of an instruction at which the code may continue.
    Code(u64),
    /// A number that the code loads, which may be any address.
    Value(u64),
    /// The sum of a number that the code loads and the offset of one of the code's stores.
    Stored(u64),
}

/// The contents of a section.
#[derive(Clone, Copy)]
pub(crate) struct Memory<'a> {
    /// The address of the first byte.
    pub(crate) start: u64,
    pub(crate) bytes: &'a [u8],
}

impl<'a> Memory<'a> {
    pub(crate) fn addresses(self) -> Range<u64> {
        self.start..self.start.saturating_add(self.bytes.len() as u64)
    }

    /// The bytes at the addresses in `range`, if the section contains all of them.
    pub(crate) fn get(self, range: Range<u64>) -> Option<&'a [u8]> {
        let offset = |address: u64| usize::try_from(address.checked_sub(self.start)?).ok();
        self.bytes.get(offset(range.start)?..offset(range.end)?)
    }

    fn half_at(self, address: u64) -> Option<u64> {
        Some(u16::from_le_bytes(*self.get(address..address.checked_add(2)?)?.first_chunk()?).into())
    }

    pub(crate) fn word_at(self, address: u64) -> Option<u64> {
        Some(self.half_at(address)? | self.half_at(address + 2)? << 16)
    }

    /// The addresses to which the instructions in `range` may refer. The end of the range is
    /// included as a code address if execution may fall through the last instruction.
    pub(crate) fn targets(self, range: Range<u64>) -> Vec<Target> {
        let (mut targets, mut low_halves) = (Vec::new(), [0; 16]);
        let instructions = self.instructions(range.clone());
        for &instruction in &instructions {
            match instruction {
                Instruction::LoadLiteral(at) => targets.extend(self.word_at(at).map(Target::Value)),
                Instruction::Address(address) => targets.push(Target::Value(address)),
                Instruction::MoveLow { register, half } => {
                    low_halves[register] = half;
                    targets.push(Target::Value(half));
                }
                Instruction::MoveHigh { register, half } => {
                    targets.push(Target::Value(half << 16 | low_halves[register]));
                }
                Instruction::Call(to) | Instruction::Branch(to) => targets.push(Target::Code(to)),
                _ => {}
            }
        }
        for value in targets.clone() {
            for &instruction in &instructions {
                if let (Target::Value(base), Instruction::Store(offset @ 1..)) =
                    (value, instruction)
                {
                    targets.push(Target::Stored(base.wrapping_add(offset)));
                }
            }
        }
        let mut backwards = instructions.iter().rev().skip_while(|&&it| it == Instruction::Padding);
        let ends = matches!(backwards.next(), Some(Instruction::Branch(_) | Instruction::Return));
        if !ends || backwards.take(MAX_CONDITIONAL).any(|&it| it == Instruction::IfThen) {
            targets.push(Target::Code(range.end));
        }
        targets
    }

    /// Decodes the Thumb instructions that start at the addresses in `range`, in order.
    fn instructions(self, range: Range<u64>) -> Vec<Instruction> {
        let (mut at, mut all) = (range.start, Vec::new());
        while let Some(first) = self.half_at(at).filter(|_| at < range.end) {
            let counter = at + 4;
            if first < 0xe800 {
                all.push(narrow(first, counter));
                at += 2;
            } else {
                all.extend(self.half_at(at + 2).map(|second| wide(first, second, counter)));
                at += 4;
            }
        }
        all
    }
}

/// Decodes a 16-bit instruction, given the value of the program `counter`.
fn narrow(half: u64, counter: u64) -> Instruction {
    let in_pool = (counter & !3) + 4 * (half & 0xff);
    match half {
        0x4800..=0x4fff => Instruction::LoadLiteral(in_pool),
        0xa000..=0xa7ff => Instruction::Address(in_pool),
        0x6000..=0x67ff => Instruction::Store(4 * (half >> 6 & 0x1f)),
        0x7000..=0x77ff => Instruction::Store(half >> 6 & 0x1f),
        0x8000..=0x87ff => Instruction::Store(2 * (half >> 6 & 0x1f)),
        0xd000..=0xddff => Instruction::Call(displaced(counter, (half & 0xff) << 1, 9)),
        0xe000..=0xe7ff => Instruction::Branch(displaced(counter, (half & 0x7ff) << 1, 12)),
        // `cbz` and `cbnz`.
        _ if half & 0xf500 == 0xb100 => {
            Instruction::Call(counter + ((half & 0x200) >> 3 | (half & 0xf8) >> 2))
        }
        0x4700..=0x477f | 0xbd00..=0xbdff => Instruction::Return,
        0 | 0x46c0 | 0xbf00 => Instruction::Padding,
        0xbf01..=0xbfff if half & 0xf != 0 => Instruction::IfThen,
        _ => Instruction::Other,
    }
}

/// Decodes a 32-bit instruction from its two halfwords, given the value of the program `counter`.
fn wide(first: u64, second: u64, counter: u64) -> Instruction {
    let (pool, register) = (counter & !3, (second >> 8 & 0xf) as usize);
    let immediate = (first & 0x400) << 1 | (second & 0x7000) >> 4 | second & 0xff;
    let half = (first & 0xf) << 12 | immediate;
    match (first, second) {
        (0xf3af, 0x8000) => Instruction::Padding,
        // `msr`, `mrs`, hints and barriers.
        (0xf380..=0xf3ff, 0x8000..=0x8fff) => Instruction::Other,
        (0xf000..=0xf7ff, 0x8000..) => wide_branch(first, second, counter),
        (0xf8df, _) => Instruction::LoadLiteral(pool + (second & 0xfff)),
        (0xf85f, _) => Instruction::LoadLiteral(pool.wrapping_sub(second & 0xfff)),
        (0xf880..=0xf88f | 0xf8a0..=0xf8af | 0xf8c0..=0xf8cf, _) => {
            Instruction::Store(second & 0xfff)
        }
        (0xf800..=0xf80f | 0xf820..=0xf82f | 0xf840..=0xf84f, _) if second & 0xe00 == 0xc00 => {
            Instruction::Store((second & 0xff).wrapping_neg())
        }
        (0xe9df, _) => Instruction::Address(pool + 4 * (second & 0xff)),
        (0xe95f, _) => Instruction::Address(pool.wrapping_sub(4 * (second & 0xff))),
        (0xf20f | 0xf60f, _) => Instruction::Address(pool + immediate),
        (0xf2af | 0xf6af, _) => Instruction::Address(pool.wrapping_sub(immediate)),
        (0xe8bd, 0x8000..) | (0xf85d, 0xfb04) => Instruction::Return,
        _ if first & 0xfbf0 == 0xf240 => Instruction::MoveLow { register, half },
        _ if first & 0xfbf0 == 0xf2c0 => Instruction::MoveHigh { register, half },
        _ => Instruction::Other,
    }
}

/// Decodes `bl`, or `b.w` with or without a condition, from its two halfwords, given the value of
/// the program `counter`.
fn wide_branch(first: u64, second: u64, counter: u64) -> Instruction {
    let (sign, lowest) = (first >> 10 & 1, (second & 0x7ff) << 1);
    let has_condition = second & 0x1000 == 0;
    if has_condition {
        let [low, high] = [13, 11].map(|bit| second >> bit & 1);
        let offset = sign << 20 | high << 19 | low << 18 | (first & 0x3f) << 12 | lowest;
        return Instruction::Call(displaced(counter, offset, 21));
    }
    let [high, low] = [13, 11].map(|bit| !(second >> bit ^ sign) & 1);
    let offset = sign << 24 | high << 23 | low << 22 | (first & 0x3ff) << 12 | lowest;
    let (target, links) = (displaced(counter, offset, 25), second & 0x4000 != 0);
    if links { Instruction::Call(target) } else { Instruction::Branch(target) }
}

/// The sum of `address` and a signed `offset` that is `bits` wide.
fn displaced(address: u64, offset: u64, bits: u32) -> u64 {
    let sign = offset & 1 << (bits - 1);
    (address + offset).wrapping_sub(sign << 1)
}

#[cfg(test)]
mod tests {
    use super::Memory;
    use super::Target::{self, Code, Value};

    fn targets(halves: &[u16], end: u64) -> Vec<Target> {
        let bytes = &Vec::from_iter(halves.iter().copied().flat_map(u16::to_le_bytes));
        Memory { start: 0, bytes }.targets(0..end)
    }

    #[test]
    fn code_names_its_targets() {
        let halves = [
            0xa005, // adr r0, 0x18
            0xf7ff, 0xfffd, // bl 0
            0xf241, 0x0001, // movw r0, #0x1001
            0xf6c0, 0x0000, // movt r0, #0x800
            0xf8df, 0x8008, // ldr.w r8, 0x18
            0x4902, // ldr r1, 0x1c
            0xf000, 0xb804, // b.w 0x20
            0x2345, 0x2001, 0x0101, 0x0800,
        ];
        let values = [0x1001, 0x0800_1001, 0x2001_2345, 0x0800_0101].map(Value);
        let expected = [&[Value(0x18), Code(0)][..], &values, &[Code(0x20)]].concat();
        assert_eq!(targets(&halves, 0x18), expected);
    }

    #[test]
    fn code_goes_on_unless_it_always_branches() {
        let (leave, nop, if_equal, add) = (0x4770, 0xbf00, 0xbf08, 0x3001);
        assert_eq!(targets(&[leave, nop], 4), []);
        assert_eq!(targets(&[if_equal, leave], 4), [Code(4)]);
        assert_eq!(targets(&[add], 2), [Code(2)]);
    }
}
