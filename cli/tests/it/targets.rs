// SPDX-License-Identifier: Apache-2.0
//! Programs are verified for the target that their compiler, or a triple, stands for.

use std::path::Path;
use std::process::Command;

/// Returns `name` if that compiler is installed, and otherwise `None`, so that its tests are
/// skipped. In CI, a missing compiler is a panic.
pub(crate) fn compiler(name: &str) -> Option<String> {
    let is_installed = Command::new(name).arg("--version").output().is_ok();
    if !is_installed {
        assert!(std::env::var_os("CI").is_none(), "scripts/setup has not installed {name}");
        eprintln!("skipping the tests of {name}, which is not installed");
    }
    is_installed.then(|| name.to_owned())
}

/// Runs `cpa-verify` with `arguments` on the C code `text`, and returns its standard output and
/// standard error.
pub(crate) fn verify(text: &str, arguments: &[&str]) -> String {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.c"), text).unwrap();
    run(folder.path(), &[arguments, &["a.c"]].concat())
}

pub(crate) fn run(folder: &Path, arguments: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.current_dir(folder).args(["--steplimit", "120G", "--cores", "1"]).args(arguments);
    let output = command.output().unwrap();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

#[track_caller]
pub(crate) fn assert_has(output: &str, expected: &str) {
    assert!(output.contains(expected), "expected '{expected}' in:\n{output}");
}

/// A program without headers that asserts a condition after some statements.
fn asserting(statements: &str, condition: &str) -> String {
    format!(
        "void reach_error(void); int main(void) {{ {statements} if (!({condition})) reach_error(); }}"
    )
}

#[track_caller]
fn holds(arguments: &[&str], statements: &str, condition: &str) {
    assert_has(&verify(&asserting(statements, condition), arguments), "result: TRUE");
    assert_has(
        &verify(&asserting(statements, &format!("!({condition})")), arguments),
        "result: FALSE",
    );
}

#[test]
fn int_has_16_bits_on_avr() {
    let avr = ["--target", "avr"];
    holds(&avr, "unsigned char a = 200; unsigned b = 1000;", "a * b == 3392 && sizeof(a < b) == 2");
    holds(&avr, "unsigned short a = 0;", "a - 1 > 0 && sizeof 40000 == 4 && sizeof 0x8000 == 2");
    holds(
        &avr,
        "double x = 16777216;",
        "x + 1 == x && sizeof(void *) == 2 && __builtin_clz(1) == 15",
    );
    holds(
        &avr,
        "enum e { A = 40000 }; struct { int a : 9; unsigned b : 16; } s = { -1, 1 };",
        "sizeof(enum e) == 2 && s.b - 2 > 0 && s.a < 0",
    );
    assert_has(
        &verify("int main(void) { int a = 200; return a * a; }", &avr),
        "FALSE. Property violation (signed-overflow)",
    );
    assert_has(
        &verify("int a[4]; int main(void) { int *p = a; return p[4]; }", &avr),
        "(out-of-bounds-read)",
    );
}

#[test]
fn the_first_byte_is_the_most_significant_on_powerpc() {
    let big = ["--target", "powerpc-linux-gnu"];
    holds(
        &big,
        "unsigned x = 0x01020304; unsigned char *p = (void *)&x;",
        "p[0] == 1 && p[3] == 4",
    );
    holds(
        &big,
        "union { unsigned a; unsigned short b; unsigned char c; } u = { 0x01020304 };",
        "u.b == 0x102 && u.c == 1",
    );
    holds(
        &big,
        "union { struct { unsigned a : 3, b : 7; } s; unsigned w; } u = { { 5, 1 } };",
        "u.w >> 22 == 0x281",
    );
    holds(
        &big,
        "unsigned a[2] = { 1, 2 }; unsigned long long b; __builtin_memcpy(&b, a, 8);",
        "b == 0x100000002",
    );
    holds(
        &big,
        "struct { int a[300]; } s = { { 7 } }, t = s; int *p = t.a;",
        "((char *)&s)[3] == 7 && *p == 7",
    );
    holds(
        &big,
        "static const double one = 1; int x = 2, *p = &x, **q = &p;",
        "*(const unsigned char *)&one == 0x3f && **q == 2",
    );
}

#[test]
fn options_change_the_abi_with_and_without_a_compiler() {
    for base in [&["--64"][..], &["--cc", "cc"]] {
        let with = |flag| [base, &[flag]].concat();
        holds(
            &with("-fshort-enums"),
            "enum e { A = 200 };",
            "sizeof(enum e) == 1 && sizeof A == 4",
        );
        holds(&with("-fshort-wchar"), "", r#"sizeof L"ab" == 6 && (__typeof__(L'a'))-1 > 0"#);
        holds(&with("-fpack-struct"), "struct s { char a; long b; };", "sizeof(struct s) == 9");
        holds(&with("-fpack-struct=2"), "struct s { char a; long b; };", "sizeof(struct s) == 10");
        holds(
            &with("-funsigned-bitfields"),
            "struct { int a : 2; signed b : 2; } s = { -1, -1 };",
            "s.a == 3 && s.b == -1",
        );
    }
}

#[test]
fn the_standard_is_the_compilers() {
    let text = "#if __STDC_VERSION__ < 201710\n#error\n#endif\nint main(void) {}";
    assert_has(&verify(text, &[]), "result: TRUE");
    assert_has(&verify(text, &["-std=c11"]), "#error");
    let c90 = "#ifdef __STDC_VERSION__\n#error\n#endif\nint main(void) { return 0; }";
    assert_has(&verify(c90, &["-ansi"]), "result: TRUE");
}

#[test]
#[cfg(target_arch = "x86_64")]
fn what_the_model_cannot_match_is_refused() {
    let product = asserting("volatile double x = 3;", "x * x == 9");
    assert_has(&verify(&product, &["-mms-bitfields"]), "by rules that are not modelled");
    assert_has(&verify(&product, &["-ffast-math"]), "a floating-point result under -ffast-math");
    assert_has(&verify(&product, &["-m32"]), "arithmetic with excess precision");
    assert_has(&verify(&product, &["--32"]), "result: TRUE");
    assert_has(&verify(&product, &["--target", "vax"]), "the target 'vax' is unknown");
    assert_has(
        &verify(&product, &["--target", "riscv64-unknown-elf"]),
        "is fused with an addition",
    );
    let wide = asserting("long double x = 3;", "x == 3");
    assert_has(&verify(&wide, &["--target", "aarch64-linux-gnu"]), "result: UNKNOWN");
}

const HOSTED: &str = r#"
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
uint8_t __VERIFIER_nondet_uchar(void);
int main(void) {
  char text[8];
  uint8_t c = __VERIFIER_nondet_uchar();
  int32_t *p = malloc(2 * sizeof *p);
  if (!p) return 1;
  p[1] = strtol("70000", 0, 10);
  errno = 0;
  strcpy(text, "ab");
  assert(p[1] == 70000 && strlen(text) == 2 && errno == 0 && !!isdigit(c) == (c >= '0' && c <= '9'));
  assert(c != LAST);
  free(p);
}
"#;

#[test]
fn the_headers_of_cross_compilers_work() {
    for name in ["arm-none-eabi-gcc", "avr-gcc", "powerpc-linux-gnu-gcc", "aarch64-linux-gnu-gcc"] {
        let Some(cc) = compiler(name) else { continue };
        assert_has(&verify(HOSTED, &["--cc", &cc, "-DLAST=256"]), "result: TRUE");
        assert_has(&verify(HOSTED, &["--cc", &cc, "-DLAST=255"]), "result: FALSE");
    }
}

#[test]
fn counterexamples_are_confirmed_under_qemu() {
    let text = "#include <assert.h>\nlong long __VERIFIER_nondet_longlong(void);
        int main(void) { long long x = __VERIFIER_nondet_longlong(); assert(x / 7 != 1LL << 40); }";
    let targets = [
        ("arm-none-eabi-gcc", "-mcpu=cortex-m4", "qemu-arm"),
        ("powerpc-linux-gnu-gcc", "-m32", "qemu-ppc"),
    ];
    for (name, flag, emulator) in targets {
        let Some(cc) = compiler(name).filter(|_| compiler(emulator).is_some()) else { continue };
        assert_has(&verify(text, &["--cc", &cc, flag, "--confirm"]), &format!("under {emulator})"));
    }
    if let Some(cc) = compiler("avr-gcc") {
        assert_has(
            &verify(text, &["--cc", &cc, "--confirm"]),
            "qemu-user cannot run programs for AVR",
        );
    }
}

#[test]
fn the_header_of_an_avr_gives_its_registers_and_enable_bits() {
    let Some(cc) = compiler("avr-gcc") else { return };
    let text = "#include <avr/interrupt.h>
        void (*volatile callback)(void);
        void idle(void) {}
        ISR(INT0_vect) { callback(); }
        int main(void) { sei(); FIRST; SECOND; for (;;) PORTB = 1; }";
    let verify = |first: &str, second: &str| {
        let [first, second] = [format!("-DFIRST={first}"), format!("-DSECOND={second}")];
        verify(text, &["--cc", &cc, "-mmcu=atmega328p", "--stop-on-fail", &first, &second])
    };
    assert_has(&verify("callback=idle", "EIMSK=1"), "result: TRUE");
    assert_has(&verify("EIMSK=1", "callback=idle"), "result: FALSE");
}

#[test]
fn a_database_names_the_target() {
    let Some(cc) = compiler("arm-none-eabi-gcc") else { return };
    let folder = tempfile::tempdir().unwrap();
    let command =
        format!("{cc} -mcpu=cortex-m4 -mthumb -mfloat-abi=hard -fno-short-enums -Os -c a.c");
    let database = format!(r#"[{{"directory": ".", "file": "a.c", "command": "{command}"}}]"#);
    std::fs::write(folder.path().join("compile_commands.json"), database).unwrap();
    std::fs::write(folder.path().join("a.c"), asserting("enum e { A };", "sizeof(enum e) == 4"))
        .unwrap();
    let output = run(folder.path(), &["-p", "."]);
    assert_has(&output, "Target: arm, ILP32, unsigned char (gcc");
    assert_has(&output, "result: TRUE");
}
