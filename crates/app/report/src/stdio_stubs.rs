// SPDX-License-Identifier: Apache-2.0
//! Harness stubs for the C library's input functions. They consume the test vector in the same
//! order as the library models.

use std::fmt::Write;

use cfa::{Program, VERSIONS, plain_name};

use crate::harness::{EXHAUSTED, Purpose};
use crate::inputs::{called, has_body, nondet_functions, type_name};

/// Declarations needed by the library models.
const HEAD: &str = "
typedef __SIZE_TYPE__ size_t;
typedef __PTRDIFF_TYPE__ ssize_t;
typedef __INT8_TYPE__ int8_t;
typedef __UINT8_TYPE__ uint8_t;
typedef __INT16_TYPE__ int16_t;
typedef __UINT16_TYPE__ uint16_t;
typedef __INT32_TYPE__ int32_t;
typedef __UINT32_TYPE__ uint32_t;
typedef __INT64_TYPE__ int64_t;
typedef __UINT64_TYPE__ uint64_t;
void *malloc(size_t);
void free(void *);
void _Exit(int);
void __VERIFIER_assume(int);
int *__errno_location(void);
#define __clobber_global(name)
#define __unsupported __over_approximate
#define __interfering __over_approximate
#define __unspecified(what) ({ __over_approximate(what); 0; })
#define __unknown_pointer(what) ({ __over_approximate(what); (void *)0; })
#define __rely_on_long_file()
#define __new_storage __new_object
#define __new_read_only_storage __new_object
#define __clear(start, size)
#define __is_whole_object(start, size) 1
#define __key_of(stream) (stream)
#define __is_glibc() 1
#define __locale_effect(cond) 0
static void __touch(const volatile void *buffer, size_t size) {
  for (size_t i = 0; i < size; i++) {
    volatile char byte = ((const volatile char *)buffer)[i];
  }
}
#define __set_errno(value) (*__errno_location() = (value))
";

/// The intrinsic with which a model initialises an object that may be `const`. The protections are
/// PROT_READ (1), PROT_WRITE (2) and PROT_EXEC (4).
const FILL_READ_ONLY: &str = "
int getpagesize(void), mprotect(void *, size_t, int);
extern char __data_start[];
static void __fill_read_only(char *to, char byte, size_t size) {
  for (; size > 0; size--, to++) {
    void *page = to - (size_t)to % getpagesize();
    _Bool is_constant = (size_t)to < (size_t)__data_start;
    if (is_constant) mprotect(page, 1, 7);
    *(volatile char *)to = byte;
    if (is_constant) mprotect(page, 1, 5);
  }
}
";

/// The C code of a `scanf` replacement for the test harness, in two halves. The code that stores
/// each converted value is inserted between them.
const SCAN: (&str, &str) = (
    "
static int __cpa_scan(const char *at, __builtin_va_list list) {
  int done = 0, may_mismatch = 0;
  while (*at == ' ' || (*at >= 9 && *at <= 13)) at++;
  if (!*at) return 0;
  for (; *at; at++) {
    if (*at != '%' || *++at == '%') {
      if (*at != ' ' && (*at < 9 || *at > 13) && done == 0) may_mismatch = 1;
      continue;
    }
    int stores = *at != '*';
    if (!stores) at++;
    unsigned long width = 0;
    for (; *at >= '0' && *at <= '9'; at++) width = 10 * width + (*at - '0');
    int size = 0;
    for (; *at == 'h'; at++) size--;
    for (; *at == 'l' || *at == 'z' || *at == 't'; at++) size++;
    for (; *at == 'j' || *at == 'q'; at++) size = 2;
    int kind = *at;
    if (kind == '[') {
      if (at[1] == '^') at++;
      do at++; while (at[1] != ']');
      at++;
    }
    if (kind != 'c' && kind != 's' && done == 0) may_mismatch = 1;
    if (!stores) continue;
    if (!__VERIFIER_nondet_bool()) {
      if (done > 0) return done;
      return may_mismatch && __VERIFIER_nondet_bool() ? 0 : -1;
    }
    done++;
    void *to = __builtin_va_arg(list, void *);
",
    "  }
  if (done > 0) return done;
  return __VERIFIER_nondet_bool() ? 0 : -1;
}
",
);

/// For each target type: the nondet function's suffix, the conversion specifiers, and the length
/// modifier (-1 per `h`, +1 per `l`).
const STORED: [(&str, &str, i32); 13] = [
    ("char", "di", -2),
    ("short", "di", -1),
    ("int", "di", 0),
    ("long", "di", 1),
    ("longlong", "di", 2),
    ("uchar", "uoxX", -2),
    ("ushort", "uoxX", -1),
    ("uint", "uoxX", 0),
    ("ulong", "uoxX", 1),
    ("ulonglong", "uoxX", 2),
    ("float", "efgaEFGA", 0),
    ("double", "efgaEFGA", 1),
    ("char", "c", 0),
];

/// Appends to the test harness `text` replacements for the library's input functions that the
/// program calls, such as `getchar` and `scanf`. Returns the names of the replaced functions.
pub(crate) fn functions(program: &Program, purpose: Purpose, text: &mut String) -> Vec<String> {
    let c_libc::Stubs { text: own, functions: mut replaced } = c_libc::reading_functions(program);
    if !own.is_empty() {
        // A stub does not do what the real function would at these points. Replay has shown that a
        // counterexample does not depend on them; any other run must not go on.
        let unmodelled = match purpose {
            Purpose::Reproduce => String::new(),
            Purpose::Settle => format!(" _exit({EXHAUSTED})"),
        };
        let reads_errno = has_body(program, "__errno_any");
        let errno = if reads_errno { &*unmodelled } else { "" };
        let fill = if own.contains("__fill_read_only") { FILL_READ_ONLY } else { "" };
        let _ = write!(
            text,
            "{HEAD}{fill}#define __clobber_errno(){errno}\n#define __over_approximate(what){unmodelled}\n\n{own}"
        );
    }
    let called = called(program);
    // Headers may rename these functions with asm labels.
    let scanning = |plain: &&str| {
        called.iter().any(|name| plain_name(name) == *plain && !has_body(program, name))
    };
    let scanning: Vec<&str> = ["scanf", "fscanf"].into_iter().filter(scanning).collect();
    let inputs = nondet_functions(program);
    // Without this input function, no format string was modelled.
    if scanning.is_empty() || !inputs.contains_key("__VERIFIER_nondet_bool") {
        return replaced;
    }
    replaced.extend(scanning.iter().map(|&name| name.to_owned()));
    text.push_str(SCAN.0);
    for (suffix, kinds, size) in STORED {
        let function = format!("__VERIFIER_nondet_{suffix}");
        if let Some(var) = inputs.get(&*function) {
            let ty = type_name(program.var(*var));
            let _ = writeln!(
                text,
                "    if (size == {size} && __builtin_strchr(\"{kinds}\", kind)) *({ty} *)to = {function}();"
            );
        }
    }
    if own.contains("__scan_word") {
        text.push_str("    if (kind == 's') __scan_word(to, width ? width : ~0ul);\n");
    }
    text.push_str(SCAN.1);
    let names = VERSIONS.into_iter().chain([""]);
    for (plain, prefix) in
        scanning.iter().flat_map(|plain| names.clone().map(move |prefix| (plain, prefix)))
    {
        let stream = if *plain == "fscanf" { "void *stream, " } else { "" };
        let _ = writeln!(
            text,
            "
int {prefix}{plain}({stream}const char *format, ...) {{
  __builtin_va_list list;
  __builtin_va_start(list, format);
  int count = __cpa_scan(format, list);
  __builtin_va_end(list);
  return count;
}}"
        );
    }
    replaced
}
