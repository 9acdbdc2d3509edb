// SPDX-License-Identifier: Apache-2.0
//! The objects of GNU's obstacks.

use crate::folder::Folder;
use crate::open_lines::{assert_open_lines, output};

/// A program whose function `main` has an obstack `pool`, and then this `code` from line 8 on.
fn with_obstack(code: &str) -> String {
    format!(
        "#include <obstack.h>
#include <stdlib.h>
#define obstack_chunk_alloc malloc
#define obstack_chunk_free free
int main(void) {{
  struct obstack pool;
  obstack_init(&pool);
{code}
}}"
    )
}

#[test]
fn each_allocation_gives_an_object_of_its_own() {
    assert_open_lines(&with_obstack(
        "for (int c; (c = getchar()) > 0;) {
  struct item *new = obstack_alloc(&pool, sizeof *new); // OPEN
  char *name = obstack_copy0(&pool, \"key\", 3); // OPEN
  new->kind = c & 3, new->next = items, items = new;
  name[3] = c;
  if (c == 7)
    name[4] = c; // OPEN
}
count();",
    ));
}

/// The output of all stages for that program.
fn default_output(code: &str) -> String {
    let run = Folder::with_program(&with_obstack(code)).run(&[], &["--64", "--steplimit", "1G"]);
    String::from_utf8(run.stdout).unwrap()
}

#[test]
fn an_allocation_is_no_possible_violation() {
    let text = default_output("return obstack_alloc(&pool, 1) == obstack_alloc(&pool, 1);");
    assert!(text.contains("result: UNKNOWN") && !text.contains("possible"), "{text}");
}

#[test]
fn a_pointer_may_be_compared_with_the_bounds_of_any_chunk() {
    let text = default_output(
        "struct _obstack_chunk *chunk = pool.chunk;
void *other = &pool;
return (void *)chunk >= other || (void *)chunk->limit < other;",
    );
    assert!(text.contains("Verification result: TRUE"), "{text}");
}

#[test]
fn objects_may_be_adjacent() {
    assert_open_lines(&with_obstack(
        "char *mark = obstack_alloc(&pool, 0); // OPEN
char *first = obstack_alloc(&pool, 16); // OPEN
char *second = obstack_alloc(&pool, 16); // OPEN
counts[(mark == first) * getchar()] = 0; // OPEN
counts[(first + 16 == second) * getchar()] = 0; // OPEN",
    ));
}

#[test]
fn a_test_case_that_overruns_an_object_contradicts_no_proof() {
    let text = default_output(
        "int getchar(void);
char *first = obstack_alloc(&pool, 16), *second = obstack_alloc(&pool, 16), table[2] = {0};
*second = 0;
for (int i = 0, end = 16 + (getchar() & 1); i < end; i++) first[i] = 9;
return table[*second];",
    );
    assert!(text.contains("result: FALSE") && !text.contains("both a proof"), "{text}");
}

#[test]
fn a_copy_has_the_contents_of_its_source() {
    assert_open_lines(&with_obstack(
        "int index = 0, *source = &index;
int **copy = obstack_copy(&pool, &source, sizeof source); // OPEN
**copy = 9; // OPEN
counts[index] = 0; // OPEN",
    ));
}

#[test]
fn an_object_may_have_any_alignment() {
    assert_open_lines(&with_obstack(
        "obstack_alignment_mask(&pool) = 0;
char *byte = obstack_alloc(&pool, 1); // OPEN
counts[(unsigned long)byte & 7] = 0; // OPEN",
    ));
}

#[test]
fn objects_share_their_chunk_if_the_program_has_another_way_into_it() {
    assert_open_lines(&with_obstack(
        "int *start = obstack_base(&pool);
int *number = obstack_alloc(&pool, sizeof *number);
*number = 0;
*start = 9;
count();
counts[*number] = 0; // OPEN",
    ));
}

#[test]
fn a_release_ends_the_later_objects() {
    for other_way in ["", "obstack_room(&pool);"] {
        let program = with_obstack(&format!(
            "char *early = obstack_alloc(&pool, 8); {other_way}
char *late = obstack_alloc(&pool, 80000);
obstack_free(&pool, early);
late[0] = 1;"
        ));
        let text = output(&program, &["--verbose"]);
        assert!(text.contains("p.c:11:1: unknown [use-after-free]"), "{text}");
    }
}

#[test]
fn a_failed_allocation_calls_the_handler_of_the_program() {
    assert_open_lines(
        "#include <obstack.h>
#include <stdlib.h>
#define obstack_chunk_alloc malloc
#define obstack_chunk_free free
static void give_up(void) {
  counts[getchar()] = 0; // OPEN
  exit(1);
}
int main(void) {
  struct obstack pool;
  obstack_alloc_failed_handler = give_up;
  obstack_init(&pool);
  count();
}",
    );
}
