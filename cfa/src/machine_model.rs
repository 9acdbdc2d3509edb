// SPDX-License-Identifier: Apache-2.0
//! Targets, and the reference placement: the addresses that objects have in the automaton.
//!
//! As in a Linux process, 64-bit addresses exceed 32 bits; they also have bit 31 set and differ in
//! their upper halves. A program that truncates a pointer therefore fails here as it does when
//! compiled. The low bits of the base addresses are zero, which keeps bit-blasted address arithmetic
//! small. Proofs cover other placements through [`crate::HavocOrigin::Placement`].

use std::fmt;

use crate::ir::IntTy;

/// A family of processors.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Architecture {
    /// i386 and x86-64.
    X86,
    /// 32-bit Arm.
    Arm,
    /// 64-bit Arm.
    AArch64,
    /// RISC-V of either width.
    RiscV,
    /// 8-bit AVR.
    Avr,
    /// 32-bit PowerPC.
    PowerPc,
}

/// The C library, as far as the models tell libraries apart.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum CLibrary {
    /// The GNU C library, which the models follow exactly.
    Glibc,
    /// Any C library other than glibc. The models claim only what musl, newlib, picolibc and
    /// avr-libc share.
    Other,
}

/// The size and the alignment of a type, in bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Extent {
    /// The size in bytes, including padding.
    pub size: u8,
    /// The alignment in bytes as a member of a structure.
    pub align: u8,
}

/// How bit-fields are laid out.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum BitFields {
    /// Each bit-field lies within an aligned unit of its type, and only named ones align their
    /// structure.
    SystemV,
    /// Each bit-field lies within an aligned unit of its type, and both named and unnamed
    /// bit-fields align their structure (Procedure Call Standard for the Arm Architecture).
    Aapcs,
    /// The declared types of bit-fields do not affect the layout, as on AVR.
    Contiguous,
}

/// The packing of all structures and unions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Packing {
    /// No packing except where the source asks for it.
    Natural,
    /// As with the attribute `packed`: gcc's `-fpack-struct`.
    Packed,
    /// No member is aligned to more than the given number of bytes: `-fpack-struct=N`.
    Limit(u8),
}

/// What a compiler with its options decides about the representation of C's types.
///
/// `char` has 8 bits, `short` 16, `long long` 64 and `float` 32; `size_t` is as wide as a pointer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct MachineModel {
    /// The processor.
    pub architecture: Architecture,
    /// Whether programs run under Linux. Otherwise there is no operating system.
    pub is_linux: bool,
    /// The C library.
    pub library: CLibrary,
    /// The width of `int`.
    pub int_bits: u32,
    /// The width of `long`.
    pub long_bits: u32,
    /// The width of pointers.
    pub pointer_bits: u32,
    /// The width of `double`, which has an IEEE 754 format.
    pub double_bits: u32,
    /// The storage of `long double`.
    pub long_double: Extent,
    /// The number of significand bits of `long double` (`LDBL_MANT_DIG`): 24, 53, 64 for x87, 106
    /// for a pair of `double`s, or 113.
    pub long_double_digits: u8,
    /// `wchar_t`.
    pub wchar: IntTy,
    /// The storage of `va_list`.
    pub va_list: Extent,
    /// Whether plain `char` is unsigned.
    pub unsigned_char: bool,
    /// Whether the most significant byte, and the first bit-field's, comes first.
    pub big_endian: bool,
    /// The greatest alignment in bytes of a member that is an integer, a pointer or a `double`.
    pub scalar_align: u8,
    /// The alignment in bytes of the attribute `aligned` without an operand.
    pub greatest_align: u8,
    /// Whether an enumeration has the narrowest type that holds its values.
    pub short_enums: bool,
    /// The layout of bit-fields.
    pub bit_fields: BitFields,
    /// Whether a bit-field is unsigned unless it is declared `signed`.
    pub unsigned_bit_fields: bool,
    /// Whether a floating constant without a suffix is a `float`, as with `-fsingle-precision-constant`.
    pub has_single_constants: bool,
    /// The packing of structures.
    pub packing: Packing,
    /// Whether `FLT_EVAL_METHOD` is not 0, so that intermediate results have more precision.
    pub excess_precision: bool,
    /// Whether the compiler may fuse a floating-point multiplication with an addition.
    pub fuses: bool,
    /// Whether the I/O registers of an AVR start at the address 0, as on XMEGA, and not at 0x20.
    pub has_low_ports: bool,
    /// Whether the processor is an Arm that accesses a misaligned word with one instruction.
    pub has_unaligned_arm_access: bool,
}

/// The name of the data model, such as `LP64`.
impl fmt::Display for MachineModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.pointer_bits {
            16 => "IP16",
            32 => "ILP32",
            _ => "LP64",
        })
    }
}

impl MachineModel {
    /// x86-64 Linux.
    pub const LP64: Self = Self {
        architecture: Architecture::X86,
        is_linux: true,
        library: CLibrary::Glibc,
        int_bits: 32,
        long_bits: 64,
        pointer_bits: 64,
        double_bits: 64,
        long_double: Extent { size: 16, align: 16 },
        long_double_digits: 64,
        wchar: IntTy::INT,
        va_list: Extent { size: 24, align: 8 },
        unsigned_char: false,
        big_endian: false,
        scalar_align: 8,
        greatest_align: 16,
        short_enums: false,
        bit_fields: BitFields::SystemV,
        unsigned_bit_fields: false,
        has_single_constants: false,
        packing: Packing::Natural,
        excess_precision: false,
        fuses: false,
        has_low_ports: false,
        has_unaligned_arm_access: false,
    };

    /// i386 Linux with SSE arithmetic.
    pub const ILP32: Self = Self {
        long_bits: 32,
        pointer_bits: 32,
        long_double: Extent { size: 12, align: 4 },
        va_list: Extent { size: 4, align: 4 },
        scalar_align: 4,
        ..Self::LP64
    };

    const ARM: Self = Self {
        architecture: Architecture::Arm,
        long_double: Extent { size: 8, align: 8 },
        long_double_digits: 53,
        wchar: IntTy { bits: 32, signed: false },
        unsigned_char: true,
        scalar_align: 8,
        greatest_align: 8,
        bit_fields: BitFields::Aapcs,
        ..Self::ILP32
    };

    const RISCV64: Self = Self {
        architecture: Architecture::RiscV,
        is_linux: false,
        library: CLibrary::Other,
        long_double_digits: 113,
        va_list: Extent { size: 8, align: 8 },
        unsigned_char: true,
        fuses: true,
        ..Self::LP64
    };

    const RISCV32: Self =
        Self { long_bits: 32, pointer_bits: 32, va_list: Self::ILP32.va_list, ..Self::RISCV64 };

    /// The targets that have a name, as gcc compiles for them by default.
    pub const NAMED: [(&'static str, Self); 10] = [
        ("x86_64-linux-gnu", Self::LP64),
        ("i686-linux-gnu", Self { excess_precision: true, ..Self::ILP32 }),
        (
            "arm-none-eabi",
            Self { is_linux: false, library: CLibrary::Other, short_enums: true, ..Self::ARM },
        ),
        ("arm-linux-gnueabihf", Self { has_unaligned_arm_access: true, ..Self::ARM }),
        (
            "aarch64-linux-gnu",
            Self {
                architecture: Architecture::AArch64,
                is_linux: true,
                library: CLibrary::Glibc,
                wchar: Self::ARM.wchar,
                va_list: Extent { size: 32, align: 8 },
                bit_fields: BitFields::Aapcs,
                ..Self::RISCV64
            },
        ),
        ("riscv32-unknown-elf", Self::RISCV32),
        ("riscv64-unknown-elf", Self::RISCV64),
        ("riscv64-linux-gnu", Self { is_linux: true, library: CLibrary::Glibc, ..Self::RISCV64 }),
        (
            "powerpc-linux-gnu",
            Self {
                architecture: Architecture::PowerPc,
                is_linux: true,
                library: CLibrary::Glibc,
                long_double_digits: 106,
                va_list: Extent { size: 12, align: 4 },
                big_endian: true,
                ..Self::RISCV32
            },
        ),
        (
            "avr",
            Self {
                architecture: Architecture::Avr,
                is_linux: false,
                library: CLibrary::Other,
                int_bits: 16,
                pointer_bits: 16,
                double_bits: 32,
                long_double: Extent { size: 4, align: 1 },
                long_double_digits: 24,
                wchar: IntTy { bits: 16, signed: true },
                va_list: Extent { size: 2, align: 1 },
                scalar_align: 1,
                greatest_align: 1,
                bit_fields: BitFields::Contiguous,
                ..Self::ILP32
            },
        ),
    ];

    /// The target of [`Self::NAMED`] with this triple.
    pub fn named(triple: &str) -> Option<Self> {
        Self::NAMED.iter().find(|(name, _)| *name == triple).map(|(_, machine)| *machine)
    }

    /// Whether the compiler divides a misaligned access into aligned ones.
    pub fn divides_misaligned_accesses(self) -> bool {
        match self.architecture {
            Architecture::Arm => !self.has_unaligned_arm_access,
            architecture => architecture == Architecture::RiscV,
        }
    }

    /// Whether the C library is glibc.
    pub fn has_glibc(self) -> bool {
        self.library == CLibrary::Glibc
    }

    /// `int`.
    pub fn int(self) -> IntTy {
        IntTy { bits: self.int_bits, signed: true }
    }

    /// How a message calls the type in which this target computes values of `ty`. On AVR, the type with 16 bits is
    /// `int`. If both `long` and `long long` have 64 bits, the name is `int64_t`, since `ty` may stand for either.
    pub fn name_of(self, ty: IntTy) -> &'static str {
        match (ty.bits, ty.signed) {
            (16, true) if self.int_bits == 16 => "int",
            (16, false) if self.int_bits == 16 => "unsigned int",
            (32, true) if self.int_bits == 16 => "long",
            (32, false) if self.int_bits == 16 => "unsigned long",
            (64, true) if self.long_bits == 64 => "int64_t",
            (64, false) if self.long_bits == 64 => "uint64_t",
            _ => ty.c_name(),
        }
    }

    /// Plain `char`.
    pub fn plain_char(self) -> IntTy {
        IntTy { bits: 8, signed: !self.unsigned_char }
    }

    /// The type of `sizeof`.
    pub fn size_type(self) -> IntTy {
        IntTy { bits: self.pointer_bits, signed: false }
    }

    /// The alignment in bytes of a member that is a scalar of `size` bytes.
    pub fn align_of(self, size: u64) -> u64 {
        size.min(self.scalar_align.into())
    }

    /// The name of the processor, as in a triple.
    pub fn processor(self) -> &'static str {
        match (self.architecture, self.long_bits) {
            (Architecture::X86, _) if self.va_list.size == 4 => "i386",
            (Architecture::X86, _) => "x86_64",
            (Architecture::Arm, _) => "arm",
            (Architecture::AArch64, _) => "aarch64",
            (Architecture::RiscV, 32) => "riscv32",
            (Architecture::RiscV, _) => "riscv64",
            (Architecture::Avr, _) => "avr",
            (Architecture::PowerPc, _) => "powerpc",
        }
    }

    /// The processor, the data model, and how else the target differs from x86 Linux.
    pub fn properties(self) -> Vec<String> {
        let packing = match self.packing {
            Packing::Limit(bytes) => format!("members aligned to at most {bytes}"),
            _ => "packed structures".to_owned(),
        };
        let special = [
            (self.big_endian, "big-endian".to_owned()),
            (self.unsigned_char, "unsigned char".into()),
            (self.double_bits != 64, format!("{}-bit double", self.double_bits)),
            (self.wchar.bits != self.int_bits, format!("{}-bit wchar_t", self.wchar.bits)),
            (self.short_enums, "short enumerations".into()),
            (self.unsigned_bit_fields, "unsigned bit-fields".into()),
            (self.has_single_constants, "single-precision constants".into()),
            (self.packing != Packing::Natural, packing),
            (self.excess_precision, "excess precision".into()),
            (self.processor() == "i386" && !self.excess_precision, "SSE arithmetic".into()),
            (self.is_linux && !self.has_glibc(), "no glibc".into()),
        ];
        let special = special.into_iter().filter(|(holds, _)| *holds).map(|(_, text)| text);
        [self.processor().to_owned(), self.to_string()].into_iter().chain(special).collect()
    }
}

/// A family of C compilers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Compiler {
    /// GCC.
    Gcc,
    /// Clang.
    Clang,
}

/// What the initialiser of an automatic object zeroes besides members, as by gcc's
/// `-fzero-init-padding-bits`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum ZeroedPadding {
    /// Only what C demands: the padding of an object or member that has the initialiser `{}` or no
    /// initialiser.
    #[default]
    Standard,
    /// What C demands, and also the bytes of a union beyond the initialised member.
    Unions,
    /// All padding.
    All,
}

/// The compiler, the version of the C standard, and the options that affect the meaning of a
/// program independently of the target platform.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Dialect {
    /// The compiler.
    pub compiler: Compiler,
    /// The compiler's major version.
    pub version: u32,
    /// The value of `__STDC_VERSION__`; 0 for C90.
    pub standard: u32,
    /// The padding that options ask to be zeroed; see [`Dialect::zeroed_padding`].
    pub requested_padding: ZeroedPadding,
    /// The arrays that may be longer than declared.
    pub flexible_arrays: FlexibleArrays,
    /// Whether the dialect is an assumed default, because no compiler was queried for it.
    pub is_assumed: bool,
}

impl Dialect {
    /// Whether the compiler has at least the major version that is given for its family.
    pub fn is_at_least(self, gcc: u32, clang: u32) -> bool {
        self.version >= if self.compiler == Compiler::Gcc { gcc } else { clang }
    }

    /// The padding that initialisers of automatic objects zero.
    pub fn zeroed_padding(self) -> ZeroedPadding {
        self.requested_padding.max(match (self.compiler, self.version) {
            (Compiler::Gcc, ..15) => ZeroedPadding::Unions,
            (Compiler::Clang, 20..) => ZeroedPadding::All,
            _ => ZeroedPadding::Standard,
        })
    }

    /// Whether the standard is C23, a draft of it, or a later one.
    pub fn is_c23(self) -> bool {
        self.standard > 201_710
    }

    /// The name of the standard, such as `C17`.
    pub(crate) fn standard_name(self) -> &'static str {
        match self.standard {
            ..199_901 => "C90",
            199_901..201_112 => "C99",
            201_112..201_710 => "C11",
            201_710 => "C17",
            201_711..=202_311 => "C23",
            _ => "C2y",
        }
    }
}

/// Which arrays at the end of a structure count as flexible array members: the levels 0 to 3 of
/// `-fstrict-flex-arrays` and of the attribute `strict_flex_array`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum FlexibleArrays {
    /// Arrays of any length.
    AnyLength,
    /// No level is stated. It is like level 1, but a longer array is flexible too where the program puts its
    /// structure into a larger block.
    #[default]
    Unstated,
    /// Trailing arrays declared with `[]`, `[0]` or `[1]` are flexible.
    ZeroOrOne,
    /// Trailing arrays declared with `[]` or `[0]` are flexible.
    Zero,
    /// Only trailing arrays declared with `[]` are flexible.
    Incomplete,
}

impl FlexibleArrays {
    /// Whether an array of this declared length at the end of a structure always counts as a
    /// flexible array member.
    pub fn include(self, length: u64) -> bool {
        match self {
            Self::AnyLength => true,
            Self::Unstated | Self::ZeroOrOne => length <= 1,
            Self::Zero => length == 0,
            Self::Incomplete => false,
        }
    }
}

/// The dialect of gcc 12.
impl Default for Dialect {
    fn default() -> Self {
        Self {
            compiler: Compiler::Gcc,
            version: 12,
            standard: 201_710,
            requested_padding: ZeroedPadding::Standard,
            flexible_arrays: FlexibleArrays::default(),
            is_assumed: true,
        }
    }
}

/// Displays the compiler and the standard, as in `gcc 12, C17`.
impl fmt::Display for Dialect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = if self.compiler == Compiler::Gcc { "gcc" } else { "clang" };
        write!(f, "{name} {}, {}", self.version, self.standard_name())
    }
}

/// No object lies within this many bytes of either end of the address space, where programs encode
/// error numbers.
pub const MARGIN: i128 = 4096;

/// The alignment of all objects, and the least gap between two of them, in bytes.
const GRANULE: u64 = 16;

impl MachineModel {
    /// The greatest size in bytes for which an allocator that can fail may succeed: `PTRDIFF_MAX`, or
    /// the 52 bits that 64-bit systems map at most.
    pub fn largest_object(self) -> u64 {
        (1 << (self.pointer_bits - 1).min(52)) - 1
    }

    /// The address at which the reference placement starts to put declared objects.
    pub fn first_address(self) -> u64 {
        if self.pointer_bits == 64 { 0x2b47_a000_0000 } else { 1 << (self.pointer_bits - 3) }
    }

    /// The addresses at which the reference placement may put objects.
    pub fn object_range(self) -> std::ops::RangeInclusive<i128> {
        i128::from(self.first_address() / 2)..=(self.size_type().max() - MARGIN).min(1 << 48)
    }

    /// Places an object of `size` bytes after the one that ends at `previous_end`.
    ///
    /// Returns its address, or `None` if the space for fixed objects is exhausted.
    pub fn place(self, previous_end: Option<u64>, size: u64, align: u64) -> Option<u64> {
        let (gap, limit) = match self.pointer_bits {
            64 if previous_end < Some(0x5000 << 32) => (GRANULE + (1 << 32), 0x5500 << 32),
            64 => (GRANULE, 0x5500 << 32),
            _ => (GRANULE, 5 * self.first_address()),
        };
        let start = previous_end.map_or(self.first_address(), |end| end + gap);
        let addr = start.checked_next_multiple_of(align.max(GRANULE))?;
        (addr.checked_add(size)? < limit).then_some(addr)
    }

    /// The address of the first dynamic allocation, given where the fixed objects end.
    pub(crate) fn heap_start(self, fixed_end: Option<u64>) -> u64 {
        if self.pointer_bits == 64 {
            return 0x55d3_c000_0000;
        }
        fixed_end.map_or(self.first_address(), |end| end + GRANULE).next_multiple_of(4096)
    }
}
