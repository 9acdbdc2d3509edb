// SPDX-License-Identifier: Apache-2.0
//! Generated structures and unions are laid out as by the compiler, on each target that has one.
//!
//! The compiler's assembly gives the bytes of an object in which one member is all ones. The verifier
//! must then prove that the same object has those bytes.

use std::collections::HashMap;
use std::fmt::Write;
use std::process::Command;

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64;

use crate::targets::{assert_has, compiler, verify};

const TARGETS: [(&str, &[&str]); 14] = [
    ("cc", &[]),
    ("cc", &["-m32"]),
    ("cc", &["-fpack-struct"]),
    ("cc", &["-fpack-struct=2", "-fshort-enums"]),
    ("arm-none-eabi-gcc", &["-mcpu=cortex-m4", "-mthumb"]),
    ("arm-none-eabi-gcc", &["-mbig-endian", "-fpack-struct=4"]),
    ("aarch64-linux-gnu-gcc", &[]),
    ("riscv64-unknown-elf-gcc", &[]),
    ("riscv64-unknown-elf-gcc", &["-march=rv32imac", "-mabi=ilp32"]),
    ("avr-gcc", &["-mmcu=atmega328p"]),
    ("avr-gcc", &["-fpack-struct", "-fshort-enums"]),
    ("powerpc-linux-gnu-gcc", &[]),
    ("clang", &[]),
    ("clang", &["-m32"]),
];

/// The number of generated structures and unions per run of the verifier; few enough for a 16-bit
/// address space.
const BATCH: usize = 25;

/// Integer types with their least widths.
const INTEGERS: [(&str, u32); 8] = [
    ("char", 8),
    ("unsigned char", 8),
    ("short", 16),
    ("unsigned", 16),
    ("int", 16),
    ("long", 32),
    ("unsigned long long", 64),
    ("enum small", 8),
];
const OTHERS: [&str; 5] = ["float", "double", "long double", "void *", "_Bool"];

/// Generated types, and the objects and numbers that reveal their layout.
#[derive(Default)]
struct Batch {
    aligns_fields: bool,
    types: String,
    numbers: Vec<String>,
    /// Pairs of a generated type and one of its bit-fields. For each pair, an object with only that
    /// bit-field set to all ones reveals the field's position.
    fields: Vec<(String, String)>,
}

fn attribute(random: &mut Pcg64, packed_in: u32) -> String {
    let packed = if random.random_ratio(1, packed_in) { " __attribute__((packed))" } else { "" };
    let aligned = match random.random_range(0..40) {
        0 => " __attribute__((aligned))".into(),
        log @ 1..6 => format!(" __attribute__((aligned({})))", 1 << (log - 1)),
        _ => String::new(),
    };
    format!("{packed}{aligned}")
}

impl Batch {
    fn new(random: &mut Pcg64, aligns_fields: bool) -> Self {
        let mut batch = Self {
            types: "enum small { SMALL = 200 };\n".into(),
            aligns_fields,
            ..Self::default()
        };
        for index in 0..BATCH {
            batch.add_record(random, index);
        }
        batch
    }

    fn add_record(&mut self, random: &mut Pcg64, index: usize) {
        let (name, mut members) = (format!("r{index}"), String::new());
        for number in 0..random.random_range(1..7) {
            let (&(integer, bits), member) =
                (INTEGERS.choose(random).unwrap(), format!("m{number}"));
            // A packed field of more bits may span 9 bytes, which is not supported.
            let width = if random.random_ratio(1, 5) {
                bits.min(56)
            } else {
                random.random_range(1..=bits.min(56))
            };
            let declaration = match random.random_range(0..12) {
                0 if number > 0 => format!("{integer} : 0"),
                1 if number > 0 => format!("{integer} : {width}"),
                0..6 => {
                    self.fields.push((name.clone(), member.clone()));
                    let mut attribute = attribute(random, 12);
                    if !self.aligns_fields && attribute.contains("aligned") {
                        attribute.clear();
                    }
                    format!("{integer} {member} : {width}{attribute}")
                }
                kind => {
                    self.numbers.push(format!("__builtin_offsetof({name}, {member})"));
                    let ty = match kind {
                        6 | 7 => OTHERS.choose(random).unwrap().to_string(),
                        8 if index > 3 => format!("r{}", random.random_range(0..4)),
                        _ => integer.into(),
                    };
                    let length = if kind == 9 { "[3]" } else { "" };
                    format!("{ty} {member}{length}{}", attribute(random, 12))
                }
            };
            write!(members, " {declaration};").unwrap();
        }
        let keyword = if random.random_ratio(1, 5) { "union" } else { "struct" };
        let mut definition =
            format!("typedef {keyword} {{{members} }}{} {name};\n", attribute(random, 5));
        if random.random_ratio(1, 5) {
            let limit = 1 << random.random_range(0..4);
            definition = format!("#pragma pack(push, {limit})\n{definition}#pragma pack(pop)\n");
        }
        self.types += &definition;
        self.numbers.extend([format!("sizeof({name})"), format!("_Alignof({name})")]);
    }

    fn objects(&self) -> String {
        let object = |(at, (ty, field))| format!("{ty} field{at} = {{ .{field} = -1 }};\n");
        self.fields.iter().map(|it| (&it.0, &it.1)).enumerate().map(object).collect()
    }

    /// Compiles the batch to assembly with `cc`, and returns the initial bytes of each object by
    /// name.
    fn compiled(&self, cc: &str, flags: &[&str]) -> HashMap<String, Vec<u8>> {
        let array = |(at, value)| format!("char number{at}[1 + {value}] = {{ 1 }};\n");
        let arrays = String::from_iter(self.numbers.iter().enumerate().map(array));
        let file = tempfile::Builder::new().suffix(".c").tempfile().unwrap();
        std::fs::write(&file, self.types.clone() + &self.objects() + &arrays).unwrap();
        let output = Command::new(cc)
            .args(flags)
            .args(["-w", "-S", "-o", "-"])
            .arg(file.path())
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        data(&String::from_utf8_lossy(&output.stdout), if cc.starts_with("avr") { 2 } else { 4 })
    }

    /// A program that asserts the compiler's layout.
    fn program(&self, compiled: &HashMap<String, Vec<u8>>) -> String {
        let mut text =
            format!("{}{}void assert(int);\nint main(void) {{\n", self.types, self.objects());
        for (at, value) in self.numbers.iter().enumerate() {
            writeln!(text, "assert({value} == {});", compiled[&format!("number{at}")].len() - 1)
                .unwrap();
        }
        for at in 0..self.fields.len() {
            let bytes = compiled[&format!("field{at}")].iter().enumerate();
            let tests = bytes.map(|(offset, byte)| {
                format!(" & (((unsigned char *)&field{at})[{offset}] == {byte})")
            });
            writeln!(text, "assert(1{});", String::from_iter(tests)).unwrap();
        }
        text + "}\n"
    }
}

/// Parses the data directives of `assembly` into the bytes at each label. `word` is the size of
/// `.word` in bytes. Assumes that a multi-byte value is all ones or all zeros, and that only the
/// length of a string matters.
fn data(assembly: &str, word: usize) -> HashMap<String, Vec<u8>> {
    let (mut all, mut label) = (HashMap::<String, Vec<u8>>::new(), String::new());
    for line in assembly.lines() {
        let mut words = line.split_whitespace();
        let (first, operand) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        let value = || match operand.strip_prefix("0x") {
            Some(digits) => i128::from_str_radix(digits, 16).unwrap(),
            None => operand.parse().unwrap(),
        };
        let bytes = match first {
            _ if first.ends_with(':') => {
                label = first.trim_end_matches(':').into();
                continue;
            }
            ".zero" | ".space" | ".skip" => vec![0; value() as usize],
            ".byte" => vec![value() as u8],
            ".short" | ".value" | ".hword" | ".half" | ".2byte" => vec![value() as u8; 2],
            ".word" => vec![value() as u8; word],
            ".long" | ".4byte" => vec![value() as u8; 4],
            ".quad" | ".xword" | ".dword" | ".8byte" => vec![value() as u8; 8],
            ".ascii" | ".string" | ".asciz" => {
                vec![1; operand.matches('\\').count() + usize::from(first != ".ascii")]
            }
            _ => continue,
        };
        all.entry(label.clone()).or_default().extend(bytes);
    }
    all
}

#[test]
fn sizes_offsets_and_bit_positions_are_the_compilers() {
    let records = random_tests::rounds(100);
    for (seed, (name, flags)) in (0..).zip(TARGETS) {
        let is_foreign = flags.contains(&"-m32") && !cfg!(target_arch = "x86_64");
        let Some(cc) = compiler(name).filter(|_| !is_foreign) else { continue };
        let mut random = Pcg64::seed_from_u64(seed);
        for _ in 0..records.div_ceil(BATCH) {
            let batch = Batch::new(&mut random, name != "clang");
            let program = batch.program(&batch.compiled(&cc, flags));
            let options = ["--cc", &cc, "--checks", "assertions", "--preset", "execution"];
            let output = verify(&program, &[&options, flags].concat());
            assert_has(&format!("{cc} {flags:?}\n{}\n{output}", batch.types), "result: TRUE");
        }
    }
}
