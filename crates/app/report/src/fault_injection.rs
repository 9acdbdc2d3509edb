// SPDX-License-Identifier: Apache-2.0
//! Fault injection for executable counterexamples.
//!
//! The linker's `--wrap` redirects the program's calls, but not those inside the C library, to a
//! wrapper. It fails where the counterexample does and otherwise calls the real function.

use std::collections::BTreeSet;
use std::fmt::Write;

use cfa::{Choice, Fault, Program, plain_name};

use crate::inputs::{Input, Origin, called};

/// The allocating functions: name, parameters, arguments, and the condition under which a call
/// makes a [`Choice::AllocationFailure`].
const ALLOCATORS: [(&str, &str, &str, &str); 9] = [
    ("malloc", "size_t n", "n", "1"),
    ("calloc", "size_t k, size_t n", "k, n", "1"),
    ("realloc", "void *p, size_t n", "p, n", "(!p || n)"),
    ("reallocarray", "void *p, size_t k, size_t n", "p, k, n", "(!p || (k && n))"),
    ("aligned_alloc", "size_t a, size_t n", "a, n", "1"),
    ("memalign", "size_t a, size_t n", "a, n", "1"),
    (
        "posix_memalign",
        "void **p, size_t a, size_t n",
        "p, a, n",
        "a >= sizeof *p && !(a & (a - 1))",
    ),
    ("strdup", "const char *s", "s", "1"),
    ("strndup", "const char *s, size_t n", "s, n", "1"),
];

/// The C wrapper of `fopen`. Whether a file can be opened is an input, and so is its content: no
/// real file is touched.
const FOPEN: &str = r#"void *__real_fopen(const char *, const char *);
void *__wrap_fopen(const char *path, const char *mode) {
  return __cpa_open_fails() ? 0 : __real_fopen("/dev/null", "r+");
}
"#;

/// C code that poisons an empty allocation, to which AddressSanitizer would give one accessible
/// byte.
const POISON_IF_EMPTY: &str = r#"void __asan_poison_memory_region(const volatile void *, size_t);
static void *__cpa_exact(void *object, size_t size) {
  if (object && !size) __asan_poison_memory_region(object, 1);
  return object;
}
"#;

const ENOENT: i32 = 2;
const ENOMEM: i32 = 12;

/// Generates linker wrappers for the allocation functions and `fopen`, so that their calls fail in
/// the compiled program as in the counterexample's `inputs`. Returns the C code and the names of
/// the wrapped functions.
pub(crate) fn wrappers(
    program: &Program,
    inputs: &[Input],
    fault: Option<Fault>,
) -> (String, Vec<&'static str>) {
    let (mut text, mut wrapped) = (String::new(), Vec::new());
    let called: BTreeSet<&str> = called(program).into_iter().map(plain_name).collect();
    let is_imported = |name: &str| {
        let mut own =
            program.funcs.iter().filter(|func| func.body.is_some() && program.is_users(func.span));
        called.contains(name) && !own.any(|func| *func.name == *name)
    };
    let failed = failures(inputs, Choice::AllocationFailure);
    let is_overflow = matches!(fault, Some(Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite));
    if !failed.is_empty() || (is_overflow && is_imported("malloc")) {
        text += "typedef __SIZE_TYPE__ size_t;\n";
        text += &schedule("__cpa_allocation_fails", &failed, ENOMEM);
        text.extend(is_overflow.then_some(POISON_IF_EMPTY));
        for (name, params, args, allocates) in
            ALLOCATORS.into_iter().filter(|(name, ..)| is_imported(name))
        {
            let (result, failure) =
                if name == "posix_memalign" { ("int ", ENOMEM) } else { ("void *", 0) };
            let call = match name {
                "malloc" if is_overflow => "__cpa_exact(__real_malloc(n), n)".into(),
                _ => format!("__real_{name}({args})"),
            };
            let _ = writeln!(
                text,
                "{result}__real_{name}({params});\n{result}__wrap_{name}({params}) {{\n  \
                 return {allocates} && __cpa_allocation_fails() ? {failure} : {call};\n}}"
            );
            wrapped.push(name);
        }
    }
    if is_imported("fopen") {
        text += &schedule("__cpa_open_fails", &failures(inputs, Choice::OpenFailure), ENOENT);
        text += FOPEN;
        wrapped.push("fopen");
    }
    (text, wrapped)
}

/// The wrapped functions whose results are not the real ones.
pub(crate) fn simulated(inputs: &[Input], wrapped: &[&str]) -> Vec<String> {
    let allocation_fails = !failures(inputs, Choice::AllocationFailure).is_empty();
    let simulated = wrapped.iter().filter(|&&name| allocation_fails || name == "fopen");
    simulated.map(|&name| name.to_owned()).collect()
}

/// Warnings about library behaviour in the counterexample's `inputs` that the test harness cannot
/// force, such as a failed output or a timeout.
pub(crate) fn caveats(inputs: &[Input]) -> BTreeSet<String> {
    let caveat = |input: &Input| match input.origin {
        Origin::Library(
            choice @ (Choice::OutputFailure
            | Choice::TimeZone
            | Choice::Implementation
            | Choice::ThreadFailure
            | Choice::Timeout),
        ) => Some(format!("in the counterexample {}", choice.describe(input.value))),
        _ => None,
    };
    inputs.iter().filter(|input| input.value != 0).filter_map(caveat).collect()
}

/// The positions, from 0, of the failures among the choices of one kind.
fn failures(inputs: &[Input], choice: Choice) -> Vec<usize> {
    let choices = inputs.iter().filter(|input| input.origin == Origin::Library(choice));
    choices.enumerate().filter(|(_, input)| input.value != 0).map(|(at, _)| at).collect()
}

/// A C function that sets `errno` and returns 1 in the calls at the positions `failed`.
fn schedule(name: &str, failed: &[usize], errno: i32) -> String {
    let cases: String = failed.iter().map(|at| format!("  case {at}:\n")).collect();
    format!(
        "int *__errno_location(void);\nstatic int {name}(void) {{\n  static unsigned long calls;\n  \
         switch (calls++) {{\n{cases}    *__errno_location() = {errno};\n    return 1;\n  }}\n  return 0;\n}}\n"
    )
}
