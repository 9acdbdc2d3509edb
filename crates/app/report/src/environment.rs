// SPDX-License-Identifier: Apache-2.0
//! The objects of a counterexample whose contents are inputs: the strings of `argv`, the values of
//! environment variables, and what else the C library keeps until the process ends.

use std::fmt::Write;

use cfa::{AllocKind, Op, Program};
use cpa_core::Counterexample;

use crate::final_state::{Allocation, allocations};

/// The most arguments that a harness passes.
pub(crate) const MAX_ARGUMENTS: usize = 1 << 20;

/// The text prefixes by which calls of intrinsics such as `__new_object` are recognised in a test
/// harness. A harness with such a call needs the code from [`define`].
pub(crate) const INTRINSICS: [&str; 4] =
    ["__new_object(", "__new_storage(", "__new_read_only_storage(", "__end_storage("];

/// An object whose initial contents are inputs of a counterexample, such as a string of `argv` (see
/// [`is_supplied`](AllocKind::is_supplied)).
pub(crate) struct InputObject {
    pub(crate) address: u64,
    pub(crate) size: u64,
    /// The initial contents of the object, without trailing zeros.
    pub(crate) bytes: Vec<u8>,
    /// Whether the object is a string of `argv`. These strings are allocated in order.
    pub(crate) is_argument: bool,
    is_read_only: bool,
}

impl InputObject {
    /// The string that the object holds, as a C literal.
    pub(crate) fn literal(&self) -> String {
        let length = self.bytes.iter().position(|&byte| byte == 0).unwrap_or(self.bytes.len());
        literal(&self.bytes[..length])
    }
}

fn literal(bytes: &[u8]) -> String {
    let mut text = String::from('"');
    for &byte in bytes {
        if (b' '..=b'~').contains(&byte) && !b"\"\\?".contains(&byte) {
            text.push(byte.into());
        } else {
            let _ = write!(text, "\\{byte:03o}");
        }
    }
    text + "\""
}

/// Whether `edge` allocates an object whose contents are inputs, and which the test harness
/// therefore defines as a static array.
fn is_static(program: &Program, edge: &cfa::Edge) -> bool {
    matches!(edge.op, Op::Alloc { kind, var, .. }
        if kind.is_supplied() && !matches!(program.var(var).role, cfa::Role::HavocSource | cfa::Role::UnmodelledObject))
}

/// The objects whose contents are inputs of `run`, such as the strings of `argv`, in the order of
/// their allocation.
pub(crate) fn objects(program: &Program, run: &Counterexample) -> Vec<InputObject> {
    if !program.edges.iter().any(|edge| is_static(program, edge)) {
        return Vec::new();
    }
    let object = |Allocation { edge, address, size }| {
        let mut bytes = Vec::new();
        for (&at, &byte) in
            run.memory.range(address..address + size).filter(|(_, byte)| **byte != 0)
        {
            bytes.resize((at - address) as usize, 0);
            bytes.push(byte);
        }
        let is_argument = program.node(program.edge(edge).src).func == program.main;
        let is_read_only =
            matches!(program.edge(edge).op, Op::Alloc { kind: AllocKind::ReadOnly, .. });
        InputObject { address, size, bytes, is_argument, is_read_only }
    };
    let all = allocations(program, run).into_iter();
    all.filter(|it| is_static(program, program.edge(it.edge))).map(object).collect()
}

/// The non-zero bytes outside `objects` that `run` reads before writing them, with their addresses.
pub(crate) fn uninitialised(objects: &[InputObject], run: &Counterexample) -> Vec<(u64, u8)> {
    let is_input =
        |at: u64| objects.iter().any(|it| (it.address..it.address + it.size).contains(&at));
    let bytes = run.memory.iter().map(|(&at, &byte)| (at, byte));
    bytes.filter(|&(at, byte)| byte != 0 && !is_input(at)).collect()
}

/// Appends C code for the test harness to `text`: an array for each of `objects`, the intrinsic
/// `__new_object`, which hands out those of the library in order, and `__end_storage`, after which
/// AddressSanitizer reports an access. `exhausted` is the exit code if no object is left.
pub(crate) fn define(objects: &[InputObject], exhausted: i32, text: &mut String) {
    for (number, InputObject { size, bytes, is_read_only, .. }) in objects.iter().enumerate() {
        let qualifier = if *is_read_only { "const " } else { "" };
        let _ = writeln!(
            text,
            "static {qualifier}char __cpa_object{number}[{size}] __attribute__((aligned(8))) = {};",
            literal(bytes)
        );
    }
    let _ = writeln!(
        text,
        "static void *__new_object(__SIZE_TYPE__ size, int align) {{\n  \
         static char *const objects[] = {{{}0}};\n  static unsigned next;\n  \
         if (!objects[next]) _exit({exhausted});\n  return objects[next++];\n}}",
        names(objects, false)
    );
    text.push_str(
        "void __asan_poison_memory_region(const volatile void *, __SIZE_TYPE__) __attribute__((weak));\n\
         static void __end_storage(const void *start) {\n  if (!__asan_poison_memory_region) return;\n",
    );
    for (number, _) in objects.iter().enumerate().filter(|(_, object)| !object.is_argument) {
        let name = format!("__cpa_object{number}");
        let _ = writeln!(
            text,
            "  if (start == {name}) __asan_poison_memory_region(start, sizeof {name});"
        );
    }
    text.push_str("}\n");
}

/// Defines the function that the linker calls in place of `main`. It passes `count` arguments, of
/// which those that the program does not read are empty.
pub(crate) fn pass_arguments(objects: &[InputObject], count: usize, text: &mut String) {
    let _ = writeln!(
        text,
        "\nint __real_main(int, char **, char **);\n\
         int __wrap_main(int argc, char **argv, char **envp) {{\n  \
         static char empty[1], *vector[{count} + 1] = {{{}}};\n  \
         for (long i = 0; i < {count}; i++) if (!vector[i]) vector[i] = empty;\n  \
         return __real_main({count}, vector, envp);\n}}",
        names(objects, true)
    );
}

/// The names of the arguments or of the other objects, each followed by a comma.
fn names(objects: &[InputObject], arguments: bool) -> String {
    let wanted = objects.iter().enumerate().filter(|(_, object)| object.is_argument == arguments);
    wanted.map(|(number, _)| format!("(char *)__cpa_object{number}, ")).collect()
}
