// SPDX-License-Identifier: Apache-2.0
//! Measures the target of a compiler, with the options of the build.
//!
//! The compiler translates one array for each question to assembly, and the size of that array is the
//! answer. Predefined macros do not suffice: none shows `-fpack-struct` or `-funsigned-bitfields`. Most
//! answers fill in a [`MachineModel`]. The front end then answers the questions about layout itself,
//! and a target on which it disagrees is refused.

use std::collections::BTreeMap;
use std::path::Path;

use cfa::{
    Architecture, BitFields, CLibrary, Dialect, Extent, IntTy, MachineModel, Options, Packing,
    Source,
};

use crate::compiler::{Compiler, Mode};

/// C constant expressions about the layout of types, on whose values the front end must agree with
/// the compiler. Otherwise the target is rejected.
const LAYOUTS: [&str; 28] = [
    "sizeof(short) + 16 * sizeof(long long)",
    "sizeof(float) + 16 * sizeof(sizeof(int))",
    "sizeof(struct { char a; short b; })",
    "sizeof(struct { char a; int b; })",
    "sizeof(struct { char a; long b; })",
    "sizeof(struct { char a; void *b; })",
    "sizeof(struct { char a; double b; })",
    "sizeof(struct { char a; long double b; })",
    "sizeof(struct { char a; __builtin_va_list b; })",
    "sizeof(struct { char a; _Bool b; })",
    "sizeof(struct { char a; struct { char c; } b; })",
    "sizeof(struct { char a; int : 4; char b; })",
    "sizeof(struct { char a; unsigned b : 4; char c; })",
    "sizeof(struct { char a; long long b : 40; })",
    "sizeof(struct { char a : 3; short b : 3; int c : 3; })",
    "sizeof(struct __attribute__((packed)) { char a; int : 0; char b; })",
    "sizeof(union { char a; long long b : 33; })",
    "sizeof(enum { WIDE = 300 })",
    "sizeof(1 + 1L)",
    "__alignof__(long long)",
    "__alignof__(double)",
    "sizeof(struct { char a; long long b; })",
    ALIGNED_TYPE,
    ALIGNED_MEMBER,
    "__alignof__(struct { char a; int : 0; char b; })",
    "sizeof(struct { unsigned char a : 5, b : 5, c : 5; })",
    SMALL_ENUMERATION,
    BARE_ALIGNED,
];
const ALIGNED_TYPE: &str =
    "sizeof(struct { char a; struct { char c; } __attribute__((aligned(16))) b; })";
const ALIGNED_MEMBER: &str = "sizeof(struct { char a; char b __attribute__((aligned(16))); })";
const SMALL_ENUMERATION: &str = "sizeof(enum { NARROW })";
const BARE_ALIGNED: &str = "__alignof__(struct { char a; } __attribute__((aligned)))";

/// A C expression that tells whether a plain `int` bit-field is unsigned.
const UNSIGNED_FIELD: &str =
    "(__typeof__(((struct { int a : 8 * sizeof(int); } *)0)->a + 0))-1 > 0";
const SINGLE_CONSTANT: &str = "__builtin_types_compatible_p(__typeof__(0.5), float)";
const PROPERTIES: [&str; 18] = [
    "sizeof(int)",
    "sizeof(long)",
    "sizeof(void *)",
    "sizeof(double)",
    "sizeof(long double)",
    "_Alignof(long double)",
    "_Alignof(long long)",
    "sizeof(__builtin_va_list)",
    "_Alignof(__builtin_va_list)",
    "sizeof(L'a')",
    "(__typeof__(L'a'))-1 < 0",
    "(char)-1 > 0",
    "__LDBL_MANT_DIG__",
    "__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__",
    "__FLT_EVAL_METHOD__ != 0 && __FLT_EVAL_METHOD__ != 16",
    STANDARD,
    UNSIGNED_FIELD,
    SINGLE_CONSTANT,
];
/// A C expression that encodes the version of the C standard in a number that is small enough for
/// the size of an array on every target.
const STANDARD: &str = "STANDARD % 10000 + STANDARD / 200000 * 10000";
/// The name of the macro that [`LIBRARY`] defines if the C library is glibc.
const HAS_GLIBC: &str = "HAS_GLIBC";
/// Directives that define `HAS_GLIBC` if the C library is glibc. They include no header, since the
/// headers for the target need not be installed. musl and uClibc are excluded by headers of their
/// own.
const LIBRARY: &str = "#if defined __linux__ && __has_include(<gnu-versions.h>) \
    && !__has_include(<bits/alltypes.h>) && !__has_include(<bits/uClibc_config.h>)\n\
    #define HAS_GLIBC 1\n#endif\n";
/// The macros whose values the probe measures. An undefined macro counts as 0.
const MACROS: [&str; 17] = [
    HAS_GLIBC,
    "__ARM_FEATURE_UNALIGNED",
    "__AVR_SFR_OFFSET__",
    "__GNUC__",
    "__clang_major__",
    "__linux__",
    "__i386__",
    "__x86_64__",
    "__arm__",
    "__aarch64__",
    "__riscv",
    "__AVR__",
    "__powerpc__",
    "__FP_FAST_FMAF",
    "__ARM_FEATURE_FMA",
    "__FMA__",
    "__riscv_flen",
];

const ARCHITECTURES: [(&str, Architecture); 7] = [
    ("__i386__", Architecture::X86),
    ("__x86_64__", Architecture::X86),
    ("__arm__", Architecture::Arm),
    ("__aarch64__", Architecture::AArch64),
    ("__riscv", Architecture::RiscV),
    ("__AVR__", Architecture::Avr),
    ("__powerpc__", Architecture::PowerPc),
];

fn questions() -> impl Iterator<Item = &'static str> {
    LAYOUTS.into_iter().chain(PROPERTIES).chain(MACROS)
}

/// The source of the probe.
fn source() -> String {
    let mut text = String::from(
        "#ifdef __STDC_VERSION__\n#define STANDARD __STDC_VERSION__\n#else\n#define STANDARD 0\n#endif\n",
    );
    text += LIBRARY;
    for (number, question) in questions().enumerate() {
        let array =
            |value| format!("__extension__ char cpa_probe_{number}[1 + ({value})] = {{1}};\n");
        if MACROS.contains(&question) {
            text += &format!("#ifdef {question}\n{}#else\n{}#endif\n", array(question), array("0"));
        } else {
            text += &array(question);
        }
    }
    text
}

/// The value that the compiler gives to each expression of the probe.
struct Answers(BTreeMap<&'static str, u32>);

impl Answers {
    /// Reads the values from the compiled probe, in which each is encoded as the size of an array
    /// and appears in a `.size` directive. `None` unless `assembly` has all values.
    fn read(assembly: &str) -> Option<Self> {
        let (questions, mut values) = (Vec::from_iter(questions()), BTreeMap::new());
        for line in assembly.lines() {
            let mut words = line.split([' ', '\t', ',']).filter(|word| !word.is_empty());
            if let (Some(".size"), Some(name), Some(size)) =
                (words.next(), words.next(), words.next())
                && let Some(number) = name.strip_prefix("cpa_probe_")
            {
                let question = questions.get(number.parse::<usize>().ok()?)?;
                values.insert(*question, size.parse::<u32>().ok()?.checked_sub(1)?);
            }
        }
        (values.len() == questions.len()).then_some(Self(values))
    }

    fn holds(&self, question: &str) -> bool {
        self.0[question] != 0
    }

    fn bits(&self, ty: &str) -> u32 {
        8 * self.0[format!("sizeof({ty})").as_str()]
    }

    fn extent(&self, ty: &str) -> Extent {
        let [size, align] =
            ["sizeof", "_Alignof"].map(|it| self.0[format!("{it}({ty})").as_str()] as u8);
        Extent { size, align }
    }

    fn dialect(&self, flags: &[String]) -> Dialect {
        let standard = match self.0[STANDARD] {
            0 => 0,
            digits => 190_000 + digits,
        };
        let (compiler, version) = match self.0["__clang_major__"] {
            0 => (cfa::Compiler::Gcc, self.0["__GNUC__"]),
            version => (cfa::Compiler::Clang, version),
        };
        let padding =
            flags.iter().rev().find_map(|flag| flag.strip_prefix("-fzero-init-padding-bits="));
        let requested_padding = match padding {
            Some("unions") => cfa::ZeroedPadding::Unions,
            Some("all") => cfa::ZeroedPadding::All,
            _ => cfa::ZeroedPadding::Standard,
        };
        Dialect {
            compiler,
            version,
            standard,
            requested_padding,
            is_assumed: false,
            ..Dialect::default()
        }
    }

    fn packing(&self) -> Packing {
        match self.0[ALIGNED_MEMBER] {
            32 if self.0[ALIGNED_TYPE] == 32 => Packing::Natural,
            32 => Packing::Packed,
            size => Packing::Limit((size / 2) as u8),
        }
    }

    fn machine(&self) -> Result<MachineModel, String> {
        let found = ARCHITECTURES.into_iter().find(|(name, _)| self.holds(name));
        let (_, architecture) =
            found.ok_or("its processor is none of x86, Arm, RISC-V, AVR and PowerPC")?;
        let machine = MachineModel {
            architecture,
            is_linux: self.holds("__linux__"),
            library: if self.holds(HAS_GLIBC) { CLibrary::Glibc } else { CLibrary::Other },
            int_bits: self.bits("int"),
            long_bits: self.bits("long"),
            pointer_bits: self.bits("void *"),
            double_bits: self.bits("double"),
            long_double: self.extent("long double"),
            long_double_digits: self.0["__LDBL_MANT_DIG__"] as u8,
            wchar: IntTy {
                bits: self.bits("L'a'"),
                signed: self.holds("(__typeof__(L'a'))-1 < 0"),
            },
            va_list: self.extent("__builtin_va_list"),
            unsigned_char: self.holds("(char)-1 > 0"),
            big_endian: self.holds("__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__"),
            scalar_align: self.0["_Alignof(long long)"] as u8,
            greatest_align: self.0[BARE_ALIGNED] as u8,
            short_enums: self.0[SMALL_ENUMERATION] == 1,
            bit_fields: match architecture {
                Architecture::Arm | Architecture::AArch64 => BitFields::Aapcs,
                Architecture::Avr => BitFields::Contiguous,
                _ => BitFields::SystemV,
            },
            unsigned_bit_fields: self.holds(UNSIGNED_FIELD),
            has_single_constants: self.holds(SINGLE_CONSTANT),
            packing: self.packing(),
            excess_precision: self.holds("__FLT_EVAL_METHOD__ != 0 && __FLT_EVAL_METHOD__ != 16"),
            has_low_ports: architecture == Architecture::Avr && !self.holds("__AVR_SFR_OFFSET__"),
            has_unaligned_arm_access: architecture == Architecture::Arm
                && self.holds("__ARM_FEATURE_UNALIGNED"),
            fuses: architecture == Architecture::PowerPc
                || ["__FP_FAST_FMAF", "__ARM_FEATURE_FMA", "__FMA__", "__riscv_flen"]
                    .iter()
                    .any(|it| self.holds(it)),
        };
        let widths = [machine.int_bits, machine.long_bits, machine.pointer_bits];
        if !matches!(widths, [16, 32, 16] | [32, 32, 32] | [32, 64, 64]) {
            let [int, long, pointer] = widths;
            return Err(format!("int, long and pointers have {int}, {long} and {pointer} bits"));
        }
        if machine.big_endian && machine.pointer_bits == 64 {
            return Err("it is big-endian with 64 bits".into());
        }
        Ok(machine)
    }

    /// Checks that the front end, configured for `machine`, gives each layout expression of the
    /// probe the same value as the compiler. The error names the first expression that differs.
    fn validate(&self, machine: MachineModel) -> Result<(), String> {
        let holds = |questions: &[&str]| {
            let array = |(at, it): (usize, &&str)| {
                format!("_Static_assert({it} == {}, \"{at}\");\n", self.0[*it])
            };
            let text =
                questions.iter().enumerate().map(array).collect::<String>() + "int main(void) {}";
            // The assumption that comes with C90 is not about layouts.
            let mut dialect = self.dialect(&[]);
            dialect.standard = dialect.standard.max(199_901);
            let options = Options { machine, dialect, ..Options::default() };
            let program = cfa_c::load(&[Source { name: "probe.c".into(), text }], &options);
            program.is_ok_and(|program| program.assumptions.is_empty())
        };
        if holds(&LAYOUTS) {
            return Ok(());
        }
        let question =
            LAYOUTS.into_iter().find(|question| !holds(&[question])).unwrap_or(LAYOUTS[0]);
        Err(format!("{question} is {} there, by rules that are not modelled", self.0[question]))
    }
}

/// Compiles the probe with `compiler` to find its target platform and its dialect of C. Fails if
/// the compiler does not work or the target cannot be modelled.
pub(crate) fn measure(compiler: &Compiler) -> Result<(MachineModel, Dialect), String> {
    let command = [compiler.executable()?.to_owned()].into_iter().chain(compiler.flags());
    let command = Vec::from_iter(command).join(" ");
    let assembly = compiler.run(Mode::Compile, Path::new("probe.c"), Some(&source()));
    let assembly = assembly.map_err(|error| {
        if error.starts_with("cannot run") {
            error
        } else {
            format!("{command} does not work: {error}")
        }
    })?;
    let refusal = |why| {
        format!(
            "the target of {command} is not supported: {why}; to verify the program for another \
             target, name its compiler with --cc"
        )
    };
    let answers = Answers::read(&assembly)
        .ok_or_else(|| refusal("its object format is not ELF".to_owned()))?;
    let machine = answers.machine().map_err(refusal)?;
    answers.validate(machine).map_err(refusal)?;
    Ok((machine, answers.dialect(&compiler.target)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compiler::is_installed;

    /// Each built-in machine model equals what the probe measures with the gcc for its triple.
    /// Compilers that are not installed are skipped.
    #[test]
    fn the_named_targets_are_those_of_gcc() {
        for (triple, expected) in MachineModel::NAMED {
            let (executable, flags) = match triple {
                "riscv32-unknown-elf" => {
                    ("riscv64-unknown-elf-gcc".into(), &["-march=rv32gc", "-mabi=ilp32"][..])
                }
                _ => (format!("{triple}-gcc"), &[][..]),
            };
            if !is_installed(&executable) {
                eprintln!("skipping {triple}, whose compiler is not installed");
                continue;
            }
            let target = flags.iter().map(|flag| flag.to_string()).collect();
            let compiler = Compiler { executable: Some(executable), target, ..Compiler::default() };
            let (machine, dialect) = measure(&compiler).unwrap();
            // From version 10 on, avr-gcc has a wider `long double`.
            if triple != "avr" || dialect.version < 10 {
                assert_eq!(machine, expected, "{triple}");
            }
        }
    }
}
