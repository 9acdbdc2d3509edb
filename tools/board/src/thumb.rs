// SPDX-License-Identifier: Apache-2.0
//! The few Thumb instructions that tell what start-up code refers to, and whether it masks interrupts (Arm, *ARMv7-M
//! Architecture Reference Manual*, 2021, A7.7 and B5.2).

use std::ops::Range;

/// The instruction that branches to itself.
pub(crate) const SPIN: [u8; 2] = [0xfe, 0xe7];

/// The number of a register of the processor.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Register(u64);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Instruction {
    /// `ldr` from an address in the literal pool.
    LoadLiteral(Register, u64),
    /// `movw`.
    MoveLow(u64),
    /// `movt`.
    MoveHigh(u64),
    /// `bl`, with its target.
    Call(u64),
    /// `blx`.
    CallThrough(Register),
    /// A branch of 16 bits, which may have a condition.
    ShortBranch(u64),
    /// `b.w` without a condition.
    WideBranch(u64),
    /// Any other instruction that may write the program counter.
    Jump,
    /// `cpsid i`.
    Mask,
    /// `cpsie i`.
    Unmask,
    /// `cpsid f`, `cpsid if`, or an `msr` to PRIMASK, BASEPRI or FAULTMASK.
    OtherMask,
    Other,
}

/// The use of an address by some code.
#[derive(Clone, Copy)]
pub(crate) struct Reference {
    /// The address of the instruction or the literal. In an object file, a relocation there gives the target.
    pub(crate) place: u64,
    /// The target in a linked file. That of a branch has its lowest bit set, like a pointer to a function.
    pub(crate) target: u64,
}

/// The contents of a section.
#[derive(Clone, Copy)]
pub(crate) struct Code<'a> {
    /// The address of the first byte.
    pub(crate) start: u64,
    pub(crate) bytes: &'a [u8],
}

impl Code<'_> {
    /// The words that the instructions in a range of addresses load from the literal pool or with `movw` and `movt`, and the
    /// targets of their `bl` and `b.w` with the lowest bit set.
    pub(crate) fn targets(self, range: Range<u64>) -> Vec<u64> {
        let (mut targets, mut low_half) = (Vec::new(), 0);
        for (_, instruction) in self.instructions(range) {
            match instruction {
                Instruction::LoadLiteral(_, place) => targets.extend(self.word_at(place)),
                Instruction::MoveLow(half) => low_half = half,
                Instruction::MoveHigh(half) => targets.push(half << 16 | low_half),
                Instruction::Call(target) | Instruction::WideBranch(target) => {
                    targets.push(target | 1);
                }
                _ => {}
            }
        }
        targets
    }

    /// Whether the instructions in a range may leave interrupts masked, for the code that they return to or call. It does not
    /// matter for a callee that `is_exempt`.
    pub(crate) fn may_mask(self, range: Range<u64>, is_exempt: impl Fn(Reference) -> bool) -> bool {
        // Data among the code may hide the start of an instruction, so each halfword is tried.
        let mut all = range.clone().step_by(2).map_while(|at| Some((at, self.decode(at)?.0)));
        all.any(|(at, instruction)| match instruction {
            Instruction::Mask => !self.always_unmasks(at..range.end, &is_exempt),
            _ => instruction == Instruction::OtherMask,
        })
    }

    /// Whether each path from the start of a range gets to its first `cpsie i`, and calls only what `is_exempt` on the way.
    fn always_unmasks(self, range: Range<u64>, is_exempt: impl Fn(Reference) -> bool) -> bool {
        let unmasking = self.instructions(range.clone()).find(|it| it.1 == Instruction::Unmask);
        let Some((end, _)) = unmasking else { return false };
        let mut previous = Instruction::Other;
        self.instructions(range.start..end).all(|(place, instruction)| {
            match (std::mem::replace(&mut previous, instruction), instruction) {
                // A branch whose target is left to the linker looks like one to itself.
                (_, Instruction::ShortBranch(target)) => {
                    target != place && (range.start..=end).contains(&target)
                }
                (_, Instruction::Call(target)) => {
                    is_exempt(Reference { place, target: target | 1 })
                }
                (Instruction::LoadLiteral(loaded, place), Instruction::CallThrough(register)) => {
                    let literal = self.word_at(place).filter(|_| loaded == register);
                    literal.is_some_and(|target| is_exempt(Reference { place, target }))
                }
                (
                    _,
                    Instruction::CallThrough(_) | Instruction::WideBranch(_) | Instruction::Jump,
                ) => false,
                _ => true,
            }
        })
    }

    fn half_at(self, address: u64) -> Option<u64> {
        let offset = usize::try_from(address.checked_sub(self.start)?).ok()?;
        Some(u16::from_le_bytes(*self.bytes.get(offset..)?.first_chunk()?).into())
    }

    fn word_at(self, address: u64) -> Option<u64> {
        Some(self.half_at(address)? | self.half_at(address + 2)? << 16)
    }

    /// The instructions that follow each other in a range, with their addresses.
    fn instructions(self, mut range: Range<u64>) -> impl Iterator<Item = (u64, Instruction)> {
        std::iter::from_fn(move || {
            let address = range.start;
            let (instruction, bytes) = self.decode(address).filter(|_| !range.is_empty())?;
            range.start += bytes;
            Some((address, instruction))
        })
    }

    /// The instruction at an address, and its size in bytes.
    fn decode(self, address: u64) -> Option<(Instruction, u64)> {
        let (first, counter) = (self.half_at(address)?, address + 4);
        if first < 0xe800 {
            return Some((narrow(first, counter), 2));
        }
        Some((wide(first, self.half_at(address + 2)?, counter), 4))
    }
}

/// An instruction of 16 bits, for which the program `counter` has a value.
fn narrow(half: u64, counter: u64) -> Instruction {
    match half {
        0x4800..=0x4fff => {
            Instruction::LoadLiteral(Register(half >> 8 & 7), (counter & !3) + 4 * (half & 0xff))
        }
        0x4780..=0x47ff => Instruction::CallThrough(Register(half >> 3 & 0xf)),
        0xd000..=0xddff => Instruction::ShortBranch(displaced(counter, (half & 0xff) << 1, 9)),
        0xe000..=0xe7ff => Instruction::ShortBranch(displaced(counter, (half & 0x7ff) << 1, 12)),
        // `cbz` and `cbnz`.
        _ if half & 0xf500 == 0xb100 => {
            Instruction::ShortBranch(counter + ((half & 0x200) >> 3 | (half & 0xf8) >> 2))
        }
        // `bx`, `pop` with the program counter, `udf` and `svc`.
        0x4700..=0x477f | 0xbd00..=0xbdff | 0xde00..=0xdfff => Instruction::Jump,
        // `add` and `mov` to the program counter.
        _ if half & 0xfd87 == 0x4487 => Instruction::Jump,
        0xb672 => Instruction::Mask,
        0xb662 => Instruction::Unmask,
        0xb671 | 0xb673 => Instruction::OtherMask,
        _ => Instruction::Other,
    }
}

/// The same for one of 32 bits.
fn wide(first: u64, second: u64, counter: u64) -> Instruction {
    let is_control = first >> 11 == 0b11110 && second & 0x8000 != 0;
    let immediate =
        (first & 0xf) << 12 | (first & 0x400) << 1 | (second & 0x7000) >> 4 | second & 0xff;
    let sign = first >> 10 & 1;
    let [high, low] = [13, 11].map(|bit| !(second >> bit ^ sign) & 1);
    let offset =
        sign << 24 | high << 23 | low << 22 | (first & 0x3ff) << 12 | (second & 0x7ff) << 1;
    match (first, second) {
        (0xf380..=0xf38f, 0x8810..=0x8813) => Instruction::OtherMask,
        // The other uses of `msr` and `mrs`, hints and barriers.
        (0xf380..=0xf3ff, 0x8000..=0x8fff) => Instruction::Other,
        _ if is_control => match second & 0x5000 {
            0x5000 => Instruction::Call(displaced(counter, offset, 25)),
            0x1000 => Instruction::WideBranch(displaced(counter, offset, 25)),
            _ => Instruction::Jump,
        },
        _ if first & 0xfbf0 == 0xf240 => Instruction::MoveLow(immediate),
        _ if first & 0xfbf0 == 0xf2c0 => Instruction::MoveHigh(immediate),
        (0xf8df, _) => {
            Instruction::LoadLiteral(Register(second >> 12), (counter & !3) + (second & 0xfff))
        }
        // `ldr`, `ldm` with the program counter, and `tbb` and `tbh`.
        (_, 0xf000..) if first & 0xff70 == 0xf850 => Instruction::Jump,
        (_, 0x8000..) if first & 0xfe50 == 0xe810 => Instruction::Jump,
        (0xe8d0..=0xe8df, 0xf000..=0xf01f) => Instruction::Jump,
        _ => Instruction::Other,
    }
}

/// The sum of an address and a signed offset of so many bits.
fn displaced(address: u64, offset: u64, bits: u32) -> u64 {
    let sign = offset & 1 << (bits - 1);
    (address + offset).wrapping_sub(sign << 1)
}

#[cfg(test)]
mod tests {
    use super::Code;

    const MASK: u16 = 0xb672;
    const UNMASK: u16 = 0xb662;

    fn bytes(halves: &[u16]) -> Vec<u8> {
        halves.iter().copied().flat_map(u16::to_le_bytes).collect()
    }

    /// The function at 0x100 is exempt.
    fn may_mask(halves: &[u16]) -> bool {
        let bytes = &bytes(halves);
        Code { start: 0, bytes }.may_mask(0..bytes.len() as u64, |it| it.target == 0x101)
    }

    #[test]
    fn a_mask_counts_unless_each_path_clears_it() {
        let (nop, spin, leave) = (0xbf00, 0xe7fe, 0x4770);
        assert!(!may_mask(&[MASK, UNMASK, spin]));
        assert!(may_mask(&[MASK, spin, UNMASK]));
        assert!(may_mask(&[MASK, leave, UNMASK]));
        let (loop_back, skip_next) = (0xd1fd, 0xd000);
        assert!(!may_mask(&[MASK, nop, loop_back, UNMASK]));
        assert!(!may_mask(&[MASK, skip_next, nop, UNMASK]));
        assert!(may_mask(&[MASK, skip_next, UNMASK, nop]));
        // msr msp, r0; msr basepri, r0
        assert!(!may_mask(&[MASK, 0xf380, 0x8808, UNMASK]));
        assert!(may_mask(&[0xf380, 0x8811]));
    }

    #[test]
    fn a_mask_counts_for_a_callee_that_is_not_exempt() {
        // bl 0x100; bl 0x200
        assert!(!may_mask(&[MASK, 0xf000, 0xf87d, UNMASK]));
        assert!(may_mask(&[MASK, 0xf000, 0xf8fd, UNMASK]));
        // ldr r0, 8; blx r0 or r1
        assert!(!may_mask(&[MASK, 0x4801, 0x4780, UNMASK, 0x0101, 0]));
        assert!(may_mask(&[MASK, 0x4801, 0x4780, UNMASK, 0x0201, 0]));
        assert!(may_mask(&[MASK, 0x4801, 0x4788, UNMASK, 0x0101, 0]));
    }

    #[test]
    fn code_names_its_targets() {
        let bytes = &bytes(&[
            0x4770, // bx lr
            0xf7ff, 0xfffd, // bl 0
            0xf241, 0x0001, // movw r0, #0x1001
            0xf6c0, 0x0000, // movt r0, #0x800
            0xf8df, 0x8008, // ldr.w r8, 0x18
            0x4902, // ldr r1, 0x1c
            0xf000, 0xb804, // b.w 0x20
            0x2345, 0x2001, 0x0101, 0x0800,
        ]);
        let targets = Code { start: 0, bytes }.targets(2..0x18);
        assert_eq!(targets, [1, 0x0800_1001, 0x2001_2345, 0x0800_0101, 0x21]);
    }
}
