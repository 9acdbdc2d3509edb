// SPDX-License-Identifier: Apache-2.0
//! An operation that is not understood leaves its own line open, and those that use its values.

use crate::folder::Folder;
use crate::open_lines::{LIST, assert_open_lines, output};

#[test]
fn a_reserved_name_of_a_library_is_an_ordinary_one() {
    assert_open_lines("int __pack_init(int); int main(void) { __pack_init(2); count(); }");
}

#[test]
fn an_alternate_stack_withholds_no_proof_beside_a_jump() {
    assert_open_lines(
        "#include <setjmp.h>
#include <signal.h>
static char spare[65536];
static jmp_buf out;
static void leave(void) { longjmp(out, 1); }
void (*hook)(void) = leave;
int main(void) {
  stack_t stack = {.ss_sp = spare, .ss_size = sizeof spare};
  signal(SIGSEGV, SIG_DFL);
  sigaltstack(&stack, 0); // OPEN
  if (!setjmp(out)) count();
}",
    );
}

#[test]
fn an_alternate_stack_is_unused_without_handlers() {
    assert_open_lines(
        "#include <signal.h>
static char spare[65536];
int main(void) {
  stack_t stack = {.ss_sp = spare, .ss_size = sizeof spare};
  sigaltstack(&stack, 0);
  count();
}",
    );
}

#[test]
fn a_handler_changes_only_the_alternate_stack() {
    assert_open_lines(
        "#include <signal.h>
static unsigned char spare[65536], apart;
static void handle(int number) {}
int main(void) {
  stack_t stack = {.ss_sp = spare + 16, .ss_size = sizeof spare - 16};
  struct sigaction action = {.sa_handler = handle, .sa_flags = SA_ONSTACK};
  sigaltstack(&stack, 0); // OPEN
  sigaction(SIGINT, &action, 0);
  spare[65000] = apart = 0;
  count();
  counts[apart] = 0;
  return counts[spare[65000]]; // OPEN
}",
    );
}

#[test]
fn an_alternate_stack_is_unsupported_if_nothing_checks_it() {
    let program = "#include <assert.h>
#include <signal.h>
static char spare[65536];
static void handle(int number) {}
int main(void) {
  sigaltstack(&(stack_t){.ss_sp = spare, .ss_size = sizeof spare}, 0);
  sigaction(SIGINT, &(struct sigaction){.sa_handler = handle, .sa_flags = SA_ONSTACK}, 0);
  assert(1);
}";
    let text = output(program, &["--checks", "assertions"]);
    assert!(text.contains("Verification result: UNKNOWN"), "{text}");
}

#[test]
fn the_removal_of_shared_memory_concerns_only_its_accesses() {
    assert_open_lines(
        "#include <sys/shm.h>
int main(void) {
  char *shared = shmat(1, 0, 0);
  *shared = 1; // OPEN
  shmdt(shared); // OPEN
  *shared = 2; // OPEN
}",
    );
}

#[test]
fn code_that_may_run_at_any_time_changes_only_what_it_reaches() {
    assert_open_lines(
        "#define _GNU_SOURCE
#include <signal.h>
static int late, early, table[4];
static void handle(int number) { late = 9; }
static int at(int index) { return table[index]; }
int main(void) {
  early = getchar() & 3;
  sigset(SIGINT, handle); // OPEN
  late = 0;
  at(early);
  return table[late]; // OPEN
}",
    );
}

#[test]
fn a_jump_at_any_time_withholds_no_local_proof() {
    assert_open_lines(
        "#define _GNU_SOURCE
#include <setjmp.h>
#include <signal.h>
static jmp_buf out;
static int step, table[4];
static void handle(int number) { longjmp(out, 1); } // OPEN
int main(void) {
  sigset(SIGINT, handle); // OPEN
  step = 0;
  if (setjmp(out))
    return table[step]; // OPEN
  table[getchar() & 3] = 1;
  step = 9;
  for (;;) continue;
}",
    );
}

#[test]
fn a_read_only_mapping_concerns_only_its_writes() {
    assert_open_lines(
        "#include <sys/mman.h>
int main(void) {
  char *first = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  char *second = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (first == MAP_FAILED || second == MAP_FAILED) return 1;
  first[0] = 1;
  mprotect(first, 4096, PROT_READ);
  count();
  second[0] = first[0];
  if (getchar() == 7)
    first[1] = 2; // OPEN
  if (getchar() == 7)
    mprotect(first, 8192, PROT_READ); // OPEN
}",
    );
}

#[test]
fn a_trap_that_only_the_module_offers_contradicts_no_proof() {
    let program = "#include <sys/mman.h>
int main(void) {
  char *first = mmap(0, 4096, 3, 0x22, -1, 0);
  char *second = mmap(0, 4096, 3, 0x22, -1, 0);
  if (first == MAP_FAILED || second == MAP_FAILED) return 1;
  mprotect(first, 4096, PROT_READ);
  second[0] = first[0];
  return second[0];
}";
    let text = output(program, &["--self-check"]);
    assert!(text.contains("Verification result: TRUE"), "{text}");
}

#[test]
fn an_address_that_is_rounded_up_stays_in_its_block() {
    assert_open_lines(
        "int main(void) {
  char *block = malloc(64);
  if (!block) return 1;
  char *cursor = block + (getchar() & 31);
  long *cell = (long *)(((unsigned long)cursor + 15) & ~15ul);
  cell[1] = 0;
  count();
  cell[3] = 0; // OPEN
}",
    );
}

#[test]
fn a_changed_format_counts_as_a_literal_with_the_same_conversions() {
    assert_open_lines(
        "#include <stdio.h>
int main(void) {
  char same[] = \"%d\", other[] = \"%d\";
  if (getchar() == 7) same[1] = 'i', other[1] = 'n';
  printf(same, 1);
  count();
  printf(other, 1); // OPEN
}",
    );
}

#[test]
fn a_pointer_of_an_installed_library_reaches_only_what_that_was_given() {
    assert_open_lines(
        "# 1 \"/usr/include/store.h\" 1 3
void keep(const int *); int *kept(void);
# 5 \"p.c\" 2
int given, apart, *cells[2] = {&given, &apart};
int main(void) {
  keep(&given); // OPEN
  int *found = kept();
  *found = 9; // OPEN
  count();
  counts[apart] = 0;
  return counts[given]; // OPEN
}",
    );
}

#[test]
fn an_installed_library_may_get_an_address_through_its_variables_or_other_code() {
    for passing in ["shared = &given;", "pair.first = &given;", "hand_over(&given);"] {
        assert_open_lines(&format!(
            "# 1 \"/usr/include/store.h\" 1 3
extern int *shared; extern struct pair {{ int *first, *second; }} pair; int *kept(void);
# 5 \"p.c\" 2
int given; void hand_over(const int *);
int main(void) {{
  {passing}
  int *found = kept();
  given = 0;
  *found = 9; // OPEN
  return counts[given]; // OPEN
}}"
        ));
    }
}

#[test]
fn memory_of_the_library_is_no_object_of_the_program() {
    assert_open_lines(
        "#include <dirent.h>
#include <search.h>
#include <stdlib.h>
#include <sys/shm.h>
int key;
void *root;
int compare(const void *a, const void *b) { return 0; }
int main(void) {
  struct dirent **names;
  tsearch(&key, &root, compare);
  int *shared = shmat(1, 0, 0);
  *shared = 9; // OPEN
  if (scandir(\".\", &names, 0, 0) >= 0)
    free(names); // OPEN
  return counts[key];
}",
    );
}

#[test]
fn two_calls_of_the_library_may_yield_the_same_memory() {
    assert_open_lines(
        "#include <sys/shm.h>
int main(void) {
  int *first = shmat(1, 0, 0), *second = shmat(1, 0, 0), *(*cell) = shmat(1, 0, 0), own = 0;
  *first = 0; // OPEN
  *second = 9; // OPEN
  counts[*first] = 0; // OPEN
  *cell = &own; // OPEN
  **(int **)first = 9; // OPEN
  return counts[own]; // OPEN
}",
    );
}

/// A program in which a write through a stored pointer may leave its member array, after some `code`.
fn with_stored_pointer(code: &str) -> String {
    format!(
        "struct state {{ char title[4]; unsigned char kind; }} state;
struct {{ char *at; }} cursor, *place = &cursor;
unsigned long address;
int main(void) {{
  place->at = state.title; {code}
  for (int i = 0, end = 5 + (getchar() & 1); i < end; i++)
    place->at[i] = 9; // OPEN
  return counts[state.kind];
}}"
    )
}

#[test]
fn a_stored_pointer_stays_in_its_member_array() {
    let program = with_stored_pointer("");
    assert_open_lines(&program);
    for options in
        [&["--self-check"][..], &["--preset", "default", "--no-test-cases", "--steplimit", "1G"]]
    {
        let run = Folder::with_program(&format!("{LIST}{program}")).run(&[], options);
        assert_eq!(String::from_utf8(run.stderr).unwrap(), "");
    }
}

#[test]
fn a_test_case_that_has_lost_the_bounds_of_a_pointer_contradicts_no_proof() {
    for code in
        ["address = (unsigned long)&state;", "place->at = (char *)&state, place->at = state.title;"]
    {
        let program = format!("{LIST}{}", with_stored_pointer(code));
        let run = Folder::with_program(&program).run(&[], &["--64", "--steplimit", "1G"]);
        let text = String::from_utf8(run.stdout).unwrap();
        assert!(text.contains("Verification result: ") && !text.contains("both a proof"), "{text}");
    }
}

#[test]
fn a_call_may_leave_a_pointer_of_the_program_as_it_is() {
    assert_open_lines(
        "#include <dirent.h>
int own;
int main(void) {
  struct dirent **names = (void *)&own;
  if (scandir(\".\", &names, 0, 0) >= 0) return 0;
  *(int *)names = 9; // OPEN
  return counts[own]; // OPEN
}",
    );
}

#[test]
fn a_child_with_shared_memory_withholds_no_proof() {
    assert_open_lines(
        "#include <sys/shm.h>
#include <unistd.h>
int main(void) {
  unsigned char *shared = shmat(1, 0, 0);
  *shared = 0; // OPEN
  if (fork() == 0) return 0;
  count();
  int index = *shared;
  return counts[index]; // OPEN
}",
    );
}

#[test]
fn a_handler_of_on_exit_runs_only_at_the_end() {
    assert_open_lines(
        "int on_exit(void (*)(int, void *), void *), last;
static void leave(int status, void *cell) {
  counts[*(int *)cell] = 0;
  counts[status] = 0; // OPEN
}
int main(void) {
  on_exit(leave, &last);
  count();
  last = 3;
}",
    );
}

#[test]
fn the_library_may_return_an_address_that_it_keeps() {
    assert_open_lines(
        "#include <search.h>
int key, data;
void *root;
int compare(const void *a, const void *b) { return 0; }
int main(void) {
  int **node = tsearch(&key, &root, compare);
  ENTRY *entry = hsearch((ENTRY){\"a\", &data}, ENTER); // OPEN
  key = data = 0;
  if (node) **node = 9; // OPEN
  if (entry) *(int *)entry->data = 9; // OPEN
  counts[key] = 0; // OPEN
  counts[data] = 0; // OPEN
}",
    );
}

#[test]
fn a_call_through_a_long_table_reaches_each_function_and_no_other() {
    let functions =
        String::from_iter((0..40).map(|n| format!("void f{n}(void) {{ last = {n}; }} ")));
    let table = String::from_iter((0..40).map(|n| format!("f{n}, ")));
    let program = |last: &str| {
        format!(
            "int last, sizes[40], apart; {functions} void (*table[])(void) = {{{table}{last}}};
int main(void) {{
  table[(unsigned)getchar() % (sizeof table / sizeof *table)]();
  sizes[last] = sizes[apart];
  sizes[last + 1] = 0; // OPEN
}}"
        )
    };
    assert_open_lines(&program(""));
    assert_open_lines(
        &program("(void (*)(void))&apart").replace("*table)]();", "*table)](); // OPEN"),
    );
}

#[test]
fn alloca_in_a_loop_is_an_allocation() {
    assert_open_lines(
        "int main(void) {
  for (int i = 0; i < 100; i++) {
    struct item *new = __builtin_alloca(sizeof *new);
    new->kind = getchar() & 3, new->next = items, items = new;
  }
  count();
}",
    );
}

#[test]
fn protected_pages_concern_the_writes_to_their_block() {
    assert_open_lines(
        "#include <stdlib.h>
#include <sys/mman.h>
int main(void) {
  char *page = aligned_alloc(4096, 4096);
  if (!page) return 1;
  page[0] = 1;
  mprotect(page, 4096, PROT_READ); // OPEN
  count();
  if (page[0] == 7)
    page[1] = 2; // OPEN
}",
    );
}

#[test]
fn glob_calls_its_directory_functions_only_meanwhile() {
    assert_open_lines(
        "#define _GNU_SOURCE
#include <glob.h>
static int depth, levels[4];
static void *open_folder(const char *name) { depth = 9; return 0; }
int main(void) {
  glob_t found = {.gl_opendir = open_folder};
  glob(\"*\", GLOB_ALTDIRFUNC, 0, &found); // OPEN
  count();
  levels[depth] = 1; // OPEN
}",
    );
}

#[test]
fn a_call_with_a_list_of_arguments_may_write_to_each() {
    assert_open_lines(
        "#include <stdarg.h>
#include <wchar.h>
static void scan(const wchar_t *format, ...) {
  va_list list;
  va_start(list, format);
  vswscanf(L\"7\", format, list); // OPEN
  va_end(list);
}
int main(void) {
  int index = 0;
  scan(L\"%d\", &index);
  return counts[index]; // OPEN
}",
    );
}

#[test]
fn a_call_may_write_through_a_constant_structure() {
    assert_open_lines(
        "#include <sys/ioctl.h>
static int answer;
static const struct { int *to; } request = {&answer};
int main(void) {
  ioctl(0, 0x12345678, &request); // OPEN
  return counts[answer]; // OPEN
}",
    );
}

#[test]
fn a_call_may_write_through_a_member_that_the_program_never_reads() {
    assert_open_lines(
        "#include <sys/ioctl.h>
int main(void) {
  int answer = 0, **request = malloc(sizeof *request);
  if (!request) return 1;
  *request = &answer;
  ioctl(0, 0x12345678, request); // OPEN
  return counts[answer]; // OPEN
}",
    );
}

#[test]
fn a_check_that_always_fails_takes_back_no_proof() {
    let program = "#include <stdio.h>
char name[64];
int table[4];
void ask(int start) { int end = start + 64; name[end - start] = 0; }
void use(int index) { table[index & 3] = 1; }
int main(void) { ask(getchar() & 127); use(getchar()); }";
    let text = output(program, &["--verbose"]);
    assert!(text.contains("p.c:5:23: proved [out-of-bounds-write]"), "{text}");
}

#[test]
fn the_code_after_a_limit_that_is_always_too_large_has_proofs() {
    assert_open_lines(
        "#include <stdio.h>
int main(void) {
  char line[64];
  fgets(line, 200, stdin); // OPEN
  count();
}",
    );
}

#[test]
fn proofs_with_relations_follow_a_limit_that_is_always_too_large() {
    let program = "#include <stdio.h>
#include <stdlib.h>
int main(void) {
  char line[64];
  fgets(line, 200, stdin);
  int length = getchar() & 127;
  char *block = malloc(length + 1);
  if (block) block[length] = 0;
}";
    let text = output(program, &["--verbose"]);
    assert!(text.contains("p.c:8:14: proved [out-of-bounds-write]"), "{text}");
    assert!(text.contains("a check fails whenever it is reached"), "{text}");
}

#[test]
fn a_guessed_address_causes_no_later_violation() {
    let program = "#include <assert.h>
#include <stdio.h>
int apart, meant;
int main(void) {
  int *cell = &meant;
  if (getchar() == 'a' && fread(&cell, sizeof cell, 1, stdin) != 1) return 0;
  int is_apart = cell == &apart;
  *cell = 1;
  assert(apart == 0);
  return is_apart;
}";
    let run = Folder::with_program(program).run(&[], &["--64", "--steplimit", "2G"]);
    let text = String::from_utf8(run.stdout).unwrap();
    assert!(text.contains("p.c:8:3") && !text.contains("error[assertion]"), "{text}");
}

#[test]
fn the_coarse_pass_has_no_head_start_once_all_objects_are_lost() {
    let functions = String::from_iter((0..1000).map(|n| {
        format!(
            "int g{n}, *p{n} = &g{n}; void f{n}(void) {{ g{n} = input(); table[*p{n}] = 1; }}\n"
        )
    }));
    let calls = String::from_iter((0..1000).map(|n| format!("f{n}();")));
    for (trigger, second) in [("", "Pass coarse:"), ("*foreign() = 1;", "Pass modular:")] {
        let program = format!(
            "int *foreign(void), input(void), table[4]; {functions} int main(void) {{ {trigger} {calls} }}"
        );
        let text = output(&program, &["--steplimit", "100M", "--stats"]);
        let mut passes = text.lines().filter(|line| line.starts_with("Pass "));
        assert!(passes.nth(1).is_some_and(|line| line.starts_with(second)), "{text}");
    }
}

#[test]
fn indexed_accesses_are_counted_apart_and_listed_first() {
    let sums = "  sum += input();\n".repeat(7);
    let program = format!(
        "int input(void), sum, table[4];\nint main(void) {{\n{sums}  table[input()] = 0;\n  table[input() & 3] = 0;\n}}"
    );
    let text = output(&program, &["--list-open"]);
    assert!(
        text.contains("with indexed accesses or copies: 1 of 2 proved (50 %), 1 open"),
        "{text}"
    );
    let first = text.lines().find(|line| line.contains(": unknown ["));
    assert!(first.is_some_and(|line| line.contains("`table[input()]`")), "{text}");
}

#[test]
fn the_explanation_names_the_first_wild_store() {
    let main = "int *foreign(void);\nint main(void) { count();\n  *foreign() = 1;\n}";
    let text = output(&format!("{LIST}{main}"), &["--explain-unknown"]);
    let (_, spills) = text.split_once("were first lost at:\n").expect(&text);
    assert!(spills.trim_start().starts_with("p.c:4:3: a store through a pointer"), "{text}");
}

#[test]
fn a_mapping_that_is_shared_with_a_child_may_change_at_any_time() {
    assert_open_lines(
        "#include <sys/mman.h>
#include <unistd.h>
int main(void) {
  unsigned char *own = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  unsigned char *shared = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (own == MAP_FAILED || shared == MAP_FAILED || fork() == 0) return 0;
  count();
  counts[*own] = 0;
  int first = *shared; // OPEN
  return counts[first - *shared]; // OPEN
}",
    );
}

#[test]
fn a_handler_of_fork_runs_only_there() {
    assert_open_lines(
        "#include <pthread.h>
#include <unistd.h>
static int generation, slots[4];
static void renew(void) { generation = 9; }
int main(void) {
  pthread_atfork(0, 0, renew);
  count();
  if (fork() != 0) return 0;
  return slots[generation]; // OPEN
}",
    );
}

#[test]
fn inflate_writes_to_the_gzip_header() {
    assert_open_lines(
        "#include <zlib.h>
int main(void) {
  z_stream stream = {0};
  static gz_header header;
  if (inflateInit2(&stream, 31) != Z_OK) return 1;
  inflateGetHeader(&stream, &header);
  header.done = 0;
  count();
  counts[header.done] = 0;
  stream.next_out = (void *)counts;
  inflate(&stream, Z_NO_FLUSH);
  return counts[header.done]; // OPEN
}",
    );
}

/// A program whose proof relates a length to a block across this `call`, which may use `lent`.
fn with_relation_across(call: &str) -> String {
    format!(
        "#include <stdio.h>
#include <sys/ioctl.h>
struct text {{ unsigned length; char *bytes; }} kept;
unsigned char lent[8];
int main(void) {{
  struct text *text = &kept;
  text->length = 1 + (getchar() & 63);
  if (!(text->bytes = malloc(text->length))) return 1;
  lent[0] = 0;
  {call}
  text->bytes[text->length - 1] = 0;
  return counts[lent[0]]; // OPEN
}}"
    )
}

#[test]
fn an_unsupported_call_keeps_the_relations_of_memory_that_it_cannot_reach() {
    assert_open_lines(&with_relation_across("ioctl(0, 0x1234, lent); // OPEN"));
    assert_open_lines(&with_relation_across("fmemopen(lent, 8, \"w\"); // OPEN"));
}

#[test]
fn an_unsupported_call_loses_the_relations_of_memory_that_it_reaches() {
    let program = with_relation_across("ioctl(0, 0x1234, text, lent); // OPEN");
    assert_open_lines(&program.replace("- 1] = 0;", "- 1] = 0; // OPEN"));
}

#[test]
fn a_function_of_the_library_as_a_callback_changes_only_its_arguments() {
    assert_open_lines(
        "void tdestroy(void *, void (*)(void *)), free(void *);
int main(void) {
  tdestroy(0, free); // OPEN
  count();
}",
    );
}

#[test]
fn glob_calls_its_function_for_errors_only_meanwhile() {
    assert_open_lines(
        "#include <glob.h>
static int errors;
static int note(const char *path, int error) { return errors = 9; }
int main(void) {
  glob_t found;
  if (glob(\"*\", 0, note, &found)) return 1;
  counts[errors] = 0; // OPEN
  errors = 0;
  count();
  return counts[errors];
}",
    );
}

#[test]
fn an_unsupported_call_keeps_the_arguments_of_main() {
    assert_open_lines(
        "#include <string.h>
#include <sys/ioctl.h>
int main(int argc, char **argv) {
  ioctl(0, 0x1234, counts); // OPEN
  return argc > 1 && strlen(argv[1]) > 1;
}",
    );
}

#[test]
fn a_fixed_mapping_within_an_earlier_one_withholds_no_proof() {
    assert_open_lines(
        "#include <string.h>
#include <sys/mman.h>
int main(int argc, char **argv) {
  char *page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) return 1;
  mmap(page, 4096, PROT_READ | PROT_WRITE, MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1, 0); // OPEN
  count();
  return argc > 1 && strlen(argv[1]) > 1;
}",
    );
}

#[test]
fn a_child_of_vfork_that_only_starts_a_command_leaves_the_memory_alone() {
    assert_open_lines(
        "#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
int main(int argc, char **argv) {
  if (argc < 2) return 1;
  pid_t child = vfork(); // OPEN
  if (child < 0) return 1;
  if (child == 0) {
    dup2(2, 1);
    execl(\"/bin/sh\", \"sh\", \"-c\", argv[1], (char *)0);
    perror(argv[1]);
    _exit(errno == ENOENT ? 127 : 126);
  }
  return strlen(argv[1]) > 1;
}",
    );
}
