// SPDX-License-Identifier: Apache-2.0
//! Test harnesses: C files that reproduce a counterexample when linked with the program (Beyer et
//! al., *Tests from Witnesses*, 2018).
//!
//! Input functions return the recorded values in order, and error functions exit with [`REACHED`].
//! Uninitialised variables cannot be controlled, so non-zero values are listed as caveats. The
//! header comment gives the compiler command, which enables sanitizers for a run-time error.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use cfa::assertions::{self, AssertionFunction};
use cfa::cexpr::literal;

use cfa::{Category, Fault, MAX_ARGC, Program, Property, VarId, floats};
use cpa_core::Counterexample;
use plain_text::c_comment;

use crate::inputs::{Input, Origin, called, has_body, inputs, nondet_functions, type_name};
use crate::violation::failed_guard;
use crate::{baton, environment, fault_injection, sanitizers, stdio_stubs};

/// The exit code of a run that reaches the error.
pub const REACHED: i32 = 107;
/// The exit code of a run that asks for more inputs than there are.
pub const EXHAUSTED: i32 = 108;
/// The function that an instrumented error label calls.
pub const LABEL_REACHED: &str = "__cpa_label_reached";
/// The compiler option that makes uninitialised local variables zero.
pub const ZERO_LOCALS: &str = "-ftrivial-auto-var-init=zero";

/// A test harness: a C file that supplies the inputs of a counterexample to the compiled program,
/// with the information needed to build and run it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Harness {
    /// The C file.
    pub text: String,
    /// How many command-line arguments the program needs.
    pub arguments: usize,
    /// The options with which the harness must be compiled and linked.
    pub flags: Vec<String>,
    /// The fault that a sanitizer is to report; without one, the run exits with [`REACHED`].
    pub fault: Option<Fault>,
    /// Why an execution may differ from the counterexample.
    pub caveats: Vec<String>,
    /// The functions of the C library that the program calls, and whose results the harness makes up.
    pub simulated: BTreeSet<String>,
}

/// What a run of a harness is to show.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    /// Show that a counterexample is real.
    Reproduce,
    /// Whether a possible violation happens with the real library. The run may then take any path, so
    /// it prints where it fails, and ends where a model over-approximates.
    Settle,
}

/// The harness of an execution that violates the property.
pub fn harness(
    program: &Program,
    property: &Property,
    counterexample: &Counterexample,
    purpose: Purpose,
) -> Harness {
    let inputs = inputs(program, counterexample);
    let objects = environment::objects(program, counterexample);
    let has_strings = objects.iter().any(|object| object.is_argument);
    let most = if has_strings { environment::MAX_ARGUMENTS } else { MAX_ARGC };
    let (mut arguments, mut caveats) = initial_environment(program, &inputs, most);
    let mut passing = String::new();
    if has_strings {
        let strings = objects.iter().filter(|object| object.is_argument).count();
        let count = strings.max(std::mem::take(&mut arguments) + 1);
        environment::pass_arguments(&objects, count, &mut passing);
    }
    if !environment::uninitialised(&objects, counterexample).is_empty() {
        caveats.push("memory that was never written holds values other than 0".to_string());
    }
    let writers = BTreeSet::from_iter(inputs.iter().filter_map(|input| match &input.origin {
        Origin::Output(function) => Some(function),
        _ => None,
    }));
    caveats
        .extend(writers.iter().map(|name| format!("the outputs of '{name}' are not reproduced")));
    caveats.extend(fault_injection::caveats(&inputs));
    caveats.extend(crate::external::obstacle(program, counterexample));
    let fault = failed_guard(program, counterexample).map(|guard| guard.fault);
    let (mut wrappers, mut wrapped) = fault_injection::wrappers(program, &inputs, fault);
    let mut simulated = BTreeSet::from_iter(fault_injection::simulated(&inputs, &wrapped));
    if let Some(interleaving) = &counterexample.interleaving {
        wrappers += &baton::wrappers(interleaving);
        wrapped.extend(c_libc::Fact::Gated.functions());
        caveats.push("threads are switched only at calls of <pthread.h> and <semaphore.h>, and with --confirm at atomic operations".into());
    }
    wrapped.extend(has_strings.then_some("main"));
    let linker_flag =
        wrapped.iter().fold("-Wl,-z,muldefs".to_owned(), |flag, name| flag + ",--wrap=" + name);

    if fault == Some(Fault::UnfreedMemory) {
        caveats.push("LeakSanitizer does not report objects that are still reachable".into());
    }
    let settles = purpose == Purpose::Settle;
    // Sanitizers also print the calls that lead to an assertion, and report an earlier fault.
    let sanitized = fault.or(settles.then_some(Fault::InvalidPointer));
    let mut flags = sanitized.map(sanitizers::flags).unwrap_or_default();
    // Unreachable code may refer to symbols that nothing defines.
    flags.extend(["-ffunction-sections", "-fdata-sections", "-Wl,--gc-sections"]);
    // The option would turn the sanitizer's arithmetic checks off.
    let needs_arithmetic_checks = matches!(
        fault.map(Fault::category),
        Some(Category::Overflow | Category::Division | Category::Shift)
    ) || settles && property.faults.contains(&Fault::SignedOverflow);
    if !needs_arithmetic_checks {
        flags.push("-fwrapv");
    }
    let is_modelled = |name: &str| {
        program.find_func(name).is_some_and(|func| !program.is_users(program.func(func).span))
    };
    let mut libraries = c_libc::installed::linker_flags(&program.checked);
    if is_modelled("crc32") || is_modelled("adler32") {
        libraries.insert("-lz");
    }
    if !libraries.is_empty() {
        // The flags precede the files that need the libraries.
        flags.push("-Wl,--no-as-needed");
        flags.extend(libraries);
    }
    let flags = Vec::from_iter(flags.into_iter().map(String::from).chain([linker_flag]));
    let mut text = head(program, &caveats, arguments, &flags.join(" "), fault);
    text.extend(sanitized.map(sanitizers::options));
    if settles {
        text += &format!(
            "void __sanitizer_print_stack_trace(void);\n\
             #define _exit(code) ((code) == {REACHED} ? __sanitizer_print_stack_trace() : (void)0, _exit(code))\n\n"
        );
    }
    text += &wrappers;
    error_functions(program, property, counterexample, &mut text);
    input_functions(program, &inputs, &mut text);
    let mut stubs = String::new();
    simulated.extend(stdio_stubs::functions(program, purpose, &mut stubs));
    simulated.retain(|function| is_called_by_user(program, function));
    if has_strings || environment::INTRINSICS.iter().any(|call| stubs.contains(call)) {
        environment::define(&objects, EXHAUSTED, &mut text);
    }
    text += &(stubs + &passing);
    other_functions(program, property, &mut text);
    entry(program, &inputs, &mut text);
    Harness { text, arguments, flags, fault, caveats, simulated }
}

/// A C file that supplies the nondeterministic values of an execution, and calls its entry function.
/// Unlike a [`harness`], it leaves the C library alone, so the program can read a test case.
pub fn values(program: &Program, counterexample: &Counterexample) -> String {
    let mut text = String::from(
        "/* The nondeterministic values of a test case, written by cpa-verify.\n   \
         Link this file before the program, with -Wl,-z,muldefs. */\n\n\
         extern void _exit(int) __attribute__((noreturn));\n\n",
    );
    let inputs = inputs(program, counterexample);
    assumption_functions(&mut text);
    input_functions(program, &inputs, &mut text);
    entry(program, &inputs, &mut text);
    text
}

/// Whether the user's code calls a function of the C library.
fn is_called_by_user(program: &Program, function: &str) -> bool {
    let mut calls = program.calls.iter().filter(|(.., span)| program.is_users(*span));
    c_libc::names::is_function(function)
        && calls.any(|(name, ..)| cfa::plain_name(c_libc::called_name(name)) == function)
}

fn head(
    program: &Program,
    caveats: &[String],
    arguments: usize,
    flags: &str,
    fault: Option<Fault>,
) -> String {
    let expected = match fault {
        Some(Fault::NonTermination | Fault::Deadlock) => "it does not end".to_owned(),
        Some(fault) => format!("a sanitizer reports the error: {}", fault.description()),
        None => format!("exit code {REACHED} means that the error was reached"),
    };
    let compiler = fault.and_then(sanitizers::clang_only).map_or("cc", |_| "clang");
    let zeros = if fault == Some(Fault::UninitializedRead) { "" } else { ZERO_LOCALS };
    let compiler = match program.machine.architecture {
        cfa::Architecture::X86 => format!("{compiler} -m{}", program.machine.pointer_bits),
        _ => "CROSS-COMPILER".into(),
    };
    let files: Vec<&str> = program
        .checked
        .sources
        .iter()
        .filter(|source| !source.name.starts_with('<'))
        .map(|source| source.name.as_str())
        .collect();
    let files = c_comment(&files.join(" "));
    let argument =
        if arguments == 0 { String::new() } else { format!(" with {arguments} arguments") };
    let mut text = format!(
        "/* An executable counterexample, written by cpa-verify. Compile and run it{argument};\n   \
         {expected}.\n\n     \
         {compiler} -w -O0 -fno-builtin {zeros} {flags} -o counterexample HARNESS {files} -lm\n\n   \
         -Wl,-z,muldefs lets the functions of this file replace those of the program that have the same names. */\n"
    );
    for caveat in caveats {
        let _ = writeln!(text, "/* Note: {}. */", c_comment(caveat));
    }
    text.push_str("\nextern void _exit(int) __attribute__((noreturn));\n\n");
    text
}

/// The number of command-line arguments if it is below `most`, and caveats for initial values that
/// cannot be set.
fn initial_environment(program: &Program, inputs: &[Input], most: usize) -> (usize, Vec<String>) {
    let params = &program.func(program.main).params;
    // The length of a string of `argv`.
    let is_length =
        |input: &Input| program.edge(input.edge).span == program.func(program.main).span;
    let mut arguments = 0;
    let mut caveats = Vec::new();
    for input in
        inputs.iter().filter(|input| input.origin == Origin::Uninitialised && input.value != 0)
    {
        if params.first() == Some(&input.var) {
            match usize::try_from(input.value) {
                Ok(count) if count <= most => arguments = count - 1,
                _ => {
                    caveats.push(format!("the program must be started with argc = {}", input.value))
                }
            }
        } else if !params.contains(&input.var) && !is_length(input) {
            let name = &program.var(input.var).name;
            caveats
                .push(format!("the uninitialised variable {name} has the value {}", input.value));
        }
    }
    caveats.dedup();
    (arguments, caveats)
}

fn error_functions(
    program: &Program,
    property: &Property,
    run: &Counterexample,
    text: &mut String,
) {
    let called = called(program);
    for name in property.calls.iter().filter(|name| called.contains(name.as_str())) {
        // The execution may violate other checks on its way.
        let sites = program.calls.iter().filter(|call| *call.0 == **name);
        let sites = BTreeSet::from_iter(sites.map(|call| call.1));
        let condition =
            match run.steps.iter().filter(|step| sites.contains(&step.source(program))).count() {
                0 => String::new(),
                passed => format!("static unsigned calls; if (calls++ == {passed}) "),
            };
        let _ = writeln!(text, "void {name}() {{ {condition}_exit({REACHED}); }}");
    }
    if !property.labels.is_empty() {
        let _ = writeln!(text, "void {LABEL_REACHED}() {{ _exit({REACHED}); }}");
    }
}

/// Appends to `text` a C definition of each nondeterministic function, such as
/// `__VERIFIER_nondet_int`, that returns its values from `inputs` in order.
fn input_functions(program: &Program, inputs: &[Input], text: &mut String) {
    let mut functions: BTreeMap<&str, (VarId, Vec<&Input>)> = nondet_functions(program)
        .into_iter()
        .map(|(name, var)| (name, (var, Vec::new())))
        .collect();
    for input in inputs {
        if let Origin::Function(function) = &input.origin
            && let Some((_, values)) = functions.get_mut(&**function)
        {
            values.push(input);
        }
    }
    for (name, (var, values)) in functions {
        input_function(program, name, var, &values, text);
    }
}

fn input_function(program: &Program, name: &str, var: VarId, values: &[&Input], text: &mut String) {
    let var = program.var(var);
    let result = type_name(var);
    let _ = writeln!(text, "\n{result} {name}() {{");
    if values.is_empty() {
        let _ = writeln!(text, "  _exit({EXHAUSTED});\n}}");
        return;
    }
    let element = var.ty.c_name();
    let _ = writeln!(text, "  static const {element} values[] = {{");
    for input in values {
        let place = c_comment(&program.location(program.edge(input.edge).span).to_string());
        let number = var
            .float
            .map(|ty| format!("{} ", floats::decimal(ty, input.value)))
            .unwrap_or_default();
        let _ = writeln!(text, "    {}, /* {number}{place} */", literal(input.value, var.ty));
    }
    let _ = writeln!(text, "  }};\n  static unsigned next;");
    let _ = writeln!(text, "  if (next == sizeof values / sizeof values[0]) _exit({EXHAUSTED});");
    if var.float.is_some() {
        let _ = writeln!(
            text,
            "  union {{ {element} bits; {result} number; }} value = {{ values[next++] }};"
        );
        let _ = writeln!(text, "  return value.number;\n}}");
    } else {
        let _ = writeln!(text, "  return values[next++];\n}}");
    }
}

fn assumption_functions(text: &mut String) {
    for name in ["__VERIFIER_assume", "__CPROVER_assume", "__ESBMC_assume"] {
        let _ = writeln!(text, "void {name}(int condition) {{ if (!condition) _exit(0); }}");
    }
}

/// Defines stubs for the remaining undefined functions.
fn other_functions(program: &Program, property: &Property, text: &mut String) {
    let called = called(program);
    let missing = |name: &str| called.contains(name) && !has_body(program, name);
    let violation = |name: &str| property.calls.iter().any(|call| call == name);
    text.push('\n');
    if missing("__VERIFIER_assume") {
        assumption_functions(text);
    }
    if cfa::Mark::Cover.sites(program).next().is_some() {
        text.push_str("void __CPROVER_cover(int condition) {}\n");
    }
    // A generated stub assumes this of the memory that it writes, so it holds in a counterexample.
    let test = "_Bool __CPROVER_w_ok(const void *written,";
    if program.checked.sources.iter().any(|source| source.text.contains(test)) {
        let _ = writeln!(text, "{test} __SIZE_TYPE__ size) {{ return 1; }}");
    }
    for name in called.iter().filter(|name| missing(name) && !violation(name)) {
        let failure = match (violation(assertions::FAILURE), *name) {
            (true, _) => format!("_exit({REACHED});"),
            (false, "assert") => "_exit(1);".to_string(),
            (false, _) => "return;".to_string(),
        };
        let _ = match AssertionFunction::named(name) {
            Some(AssertionFunction::Conditional) => {
                writeln!(text, "void {name}(int holds) {{ if (!holds) {failure} }}")
            }
            Some(AssertionFunction::FailureHandler) if *name != assertions::FAILURE => {
                writeln!(
                    text,
                    "void {name}() {{ _exit({}); }}",
                    if violation(assertions::FAILURE) { REACHED } else { 1 }
                )
            }
            Some(AssertionFunction::FailureHandler) | None => Ok(()),
        };
    }
    for name in ["reach_error", "__VERIFIER_error"]
        .into_iter()
        .filter(|name| missing(name) && !violation(name))
    {
        let _ = writeln!(text, "void {name}() {{ _exit(1); }}");
    }
    for name in ["__VERIFIER_atomic_begin", "__VERIFIER_atomic_end"]
        .into_iter()
        .filter(|name| missing(name))
    {
        let _ = writeln!(text, "void {name}() {{ }}");
    }
    let inputs = nondet_functions(program);
    let gives_input = |name: &str| inputs.contains_key(name) || cfa::Choice::of(name).is_some();
    for name in program.checked.undefined.iter().filter(|name| missing(name) && !gives_input(name))
    {
        let _ = writeln!(text, "void {name}() {{ }}");
    }
}

/// If the entry function is not `main`, appends to `text` a `main` that calls it with the
/// counterexample's arguments.
fn entry(program: &Program, inputs: &[Input], text: &mut String) {
    let main = program.func(program.main);
    if &*main.name == "main" {
        return;
    }
    let argument = |param: &VarId| {
        let given = inputs
            .iter()
            .find(|input| input.var == *param && input.origin == Origin::Uninitialised);
        let ty = program.var(*param).ty;
        format!("({}){}", ty.c_name(), literal(given.map_or(0, |input| input.value), ty))
    };
    let declared = main.params.iter().filter(|&&param| !program.var(param).ghost);
    let arguments: Vec<String> = declared.map(argument).collect();
    let name = &main.name;
    let _ = writeln!(
        text,
        "\nextern void {name}();\nint main(void) {{ {name}({}); return 0; }}",
        arguments.join(", ")
    );
}
