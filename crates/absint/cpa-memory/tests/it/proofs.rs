// SPDX-License-Identifier: Apache-2.0
//! Idioms that are proved, and their faulty twins that are not.

use algo_absint::PRECISE;

use crate::saved::before_and_after;
use crate::{SEGMENTED, open_lines};

/// Asserts that `text` is fully proved with `safe` in place of `@`, and not with `faulty`: neither
/// in a plain pass, nor by segments, nor from the saved fixpoint of the safe program.
fn check(text: &str, safe: &str, faulty: &str) {
    let open = |hole| Vec::from_iter(open_lines(&text.replace('@', hole), PRECISE));
    assert_eq!(open(safe), Vec::<u32>::new(), "these lines are open");
    assert!(!open(faulty).is_empty(), "the faulty twin is proved");
    let by_segments = open_lines(&text.replace('@', faulty), SEGMENTED);
    assert!(!by_segments.is_empty(), "the faulty twin is proved by segments");
    let [_, edited] = before_and_after(&text.replace('@', safe), &text.replace('@', faulty));
    assert!(!edited.open.is_empty(), "the faulty twin is proved after the safe one");
}

#[test]
fn field_of_every_node() {
    let text = "struct node { struct node *next; int *data; } *head;
        void push(void) {
          struct node *node = malloc(sizeof *node);
          int *data = calloc(4, sizeof *data);
          if (!node || !data) exit(1);
          node->next = head; node->data = data; head = node;
        }
        int main(void) {
          while (nondet_int()) push();
          for (struct node *at = head; at; at = at->next) at->data[@] = 1;
        }";
    check(text, "3", "4");
}

/// A list with nodes from so many sites that they get one class. The last site has the hole `@`.
pub(crate) fn list_of_many_sites() -> String {
    let site = "if (!(node = malloc(sizeof *node))) return 1; node->next = head;";
    let sites = format!("{site} node->kind = 1; if (!nondet_int()) head = node;\n").repeat(30);
    format!(
        "struct node {{ struct node *next; int kind; }} *head; int marks[4];
        int main(void) {{
          struct node *node;
          {sites} {site} node->kind = 2; head = node; @
          for (node = head; node; node = node->next) marks[node->kind] = 1;
        }}"
    )
}

#[test]
fn sites_that_share_a_class() {
    check(&list_of_many_sites(), "node->kind = 3;", "node->kind = 4;");
}

#[test]
fn destructor_does_not_open_the_code_before_it() {
    let text = "struct state { char *buffer; };
        void use(struct state *state) { for (int i = 0; i < 8; i++) state->buffer[i] = 0; }
        void destroy(struct state *state) { free(state->buffer); }
        int main(void) {
          struct state state = { malloc(8) };
          if (!state.buffer) return 1;
          while (nondet_int()) use(&state);
          destroy(&state); @
        }";
    check(text, "", "use(&state);");
}

#[test]
fn owner_that_is_cleared_after_free() {
    let text = "char *text;
        int main(void) {
          while (nondet_int()) {
            if (nondet_int()) { free(text); @ }
            else if (!text) text = malloc(4);
            else text[3] = 0;
          }
        }";
    check(text, "text = 0;", "");
}

#[test]
fn wrapper_keeps_the_objects_of_its_callers_apart() {
    let text =
        "void *allocate(size_t size) { void *new = malloc(size); if (!new) exit(1); return new; }
        char *small, *large;
        int main(void) {
          small = allocate(2); large = allocate(9);
          while (nondet_int()) { small[1] = 0; @[8] = 0; }
        }";
    check(text, "large", "small");
}

#[test]
fn range_of_a_field() {
    let text = "struct cell { struct cell *next; int kind; } *cells;
        static const int sizes[3] = {1, 2, 4};
        int main(void) {
          while (nondet_int()) {
            struct cell *cell = malloc(sizeof *cell);
            int kind = nondet_int();
            if (!cell || kind < 0 || kind > @) return 1;
            cell->kind = kind; cell->next = cells; cells = cell;
          }
          return cells && cells->next ? sizes[cells->next->kind] : 0;
        }";
    check(text, "2", "3");
}

#[test]
fn length_and_capacity() {
    let text = "struct vector { int *items; size_t length, capacity; };
        void push(struct vector *vector) {
          if (vector->length @ vector->capacity) {
            if (vector->capacity > 1000000) exit(1);
            size_t capacity = 2 * vector->capacity + 4;
            int *items = realloc(vector->items, capacity * sizeof *items);
            if (!items) exit(1);
            vector->items = items; vector->capacity = capacity;
          }
          vector->items[vector->length++] = 1;
        }
        int sum(struct vector *vector) {
          unsigned sum = 0;
          for (size_t i = 0; i < vector->length; i++) sum += vector->items[i];
          return sum;
        }
        int main(void) {
          struct vector *vector = calloc(1, sizeof *vector);
          if (!vector) return 1;
          while (nondet_int()) { if (nondet_int()) push(vector); else sum(vector); }
        }";
    check(text, "==", ">");
}

#[test]
fn cursor_and_rest() {
    let text = "struct stream { char buffer[50]; char *next; unsigned rest; int *count; } stream;
        void put(struct stream *stream) {
          while (nondet_int() && stream->rest) { *stream->next++ = 1; stream->rest--; }
        }
        int main(void) {
          int count = 0;
          stream.count = &count;
          while (nondet_int()) {
            stream.next = stream.buffer; stream.rest = @;
            while (nondet_int()) put(&stream);
            *stream.count = 1;
          }
        }";
    check(text, "50", "80");
}

#[test]
fn only_the_latest_object_is_used() {
    let text = "struct context { char *text; } *first;
        void open(struct context *context) { if (!(context->text = malloc(4))) exit(1); }
        int main(void) {
          while (nondet_int()) {
            struct context *context = malloc(sizeof *context);
            if (!context) return 1;
            open(context);
            if (!first) first = context;
            @->text[3] = 0;
            free(context->text);
          }
        }";
    check(text, "context", "first");
}

#[test]
fn table_of_functions_selects_the_class() {
    let text = "struct shape { int (*area)(struct shape *); };
        struct square { struct shape shape; int side; };
        int none(struct shape *shape) { return 0; }
        int side(struct shape *shape) { return ((struct square *)shape)->side; }
        struct shape point = { @ };
        struct square square = { { side }, 2 };
        struct shape *shapes[] = { &point, &square.shape };
        int main(void) { struct shape *shape = shapes[nondet_int() & 1]; return shape->area(shape); }";
    check(text, "none", "side");
}

#[test]
fn argument_vector() {
    let text = "int main(int argc, char **argv) {
          for (int i = 1; i @ argc; i++) strlen(argv[i]);
          for (char **at = argv; *at; at++) strlen(*at);
        }";
    check(text, "<", "<=");
}

#[test]
fn table_with_a_sentinel() {
    let text =
        "struct option { const char *name; int value; } options[] = { {\"a\"}, {\"bc\"}, {0} };
        int main(void) { @ for (int i = 0; options[i].name; i++) strlen(options[i].name); }";
    check(text, "", "options[2].name = \"d\";");
}

#[test]
fn string_in_a_global_array() {
    let text = "char name[16];
        void set(void) { int n = nondet_int() & 15; memset(name, 'a', 16); @ }
        size_t get(void) { size_t n = 0; for (int i = 0; i < 2; i++) n = strlen(name); return n; }
        int main(void) { while (nondet_int()) { if (nondet_int()) set(); else get(); } }";
    check(text, "name[n] = 0;", "");
}

/// The loaded pointer is terminated, but has no length.
#[test]
fn scan_by_an_index_of_a_stored_string() {
    let text = "char *saved[4];
        int count(const char *text) {
          int marks = 0;
          for (size_t at = 0; text[at]; at++) if (text[at + @] == '%') marks = 1;
          return marks;
        }
        int main(int argc, char **argv) {
          while (argc > 1 && nondet_int()) {
            int at = nondet_int() & 3;
            if (saved[at]) count(saved[at]); else saved[at] = argv[1];
          }
        }";
    check(text, "1", "2");
}

/// The scan finds the terminator, and thereby the length that the copy needs.
#[test]
fn copy_after_a_scan_of_a_stored_string() {
    let text = "char *saved;
        void duplicate(void) {
          const char *from = saved;
          size_t length = 0;
          while (from[length]) length++;
          char *to = malloc(length + @);
          if (to) strcpy(to, from);
        }
        int main(int argc, char **argv) {
          while (argc > 1 && nondet_int()) if (saved) duplicate(); else saved = argv[1];
        }";
    check(text, "1", "0");
}

#[test]
fn comparisons_and_searches_of_strings() {
    let text = "int strcmp(const char *, const char *); char *strchr(const char *, int);
        int main(int argc, char **argv) {
          for (int i = 0; i < argc; i++) {
            char *sign = strchr(argv[i], '=');
            if (strcmp(\"--help\", argv[i]) && sign) strlen(sign + @);
          }
        }";
    check(text, "1", "2");
}

#[test]
fn variable_arguments() {
    let text = "int get(int is_pointer, ...) {
          __builtin_va_list list;
          __builtin_va_start(list, is_pointer);
          return is_pointer ? *__builtin_va_arg(list, int *) : __builtin_va_arg(list, int);
        }
        int main(void) { int x = 0; get(1, &x); return get(@, 7); }";
    check(text, "0", "1");
}

#[test]
fn node_that_is_unlinked_before_it_is_freed() {
    let text = "struct node { struct node *next; int key; } *list;
        void insert(int key) {
          struct node *node = malloc(sizeof *node);
          if (!node) exit(1);
          node->key = key; node->next = list; list = node;
        }
        void delete(int key) {
          for (struct node **link = &list; *link; link = &(*link)->next) {
            struct node *node = *link;
            if (node->key == key) { @ free(node); return; }
          }
        }
        int main(void) {
          while (nondet_int()) { if (nondet_int()) insert(nondet_int()); else delete(nondet_int()); }
        }";
    check(text, "*link = node->next;", "");
}

#[test]
fn second_pointer_to_a_node_is_borrowed() {
    let text = "struct node { struct node *next; int key; } *list, *recent;
        int main(void) {
          while (nondet_int()) {
            struct node *node = list;
            if (nondet_int()) {
              if (!(node = calloc(1, sizeof *node))) return 1;
              node->next = list; list = node;
            } else if (nondet_int()) recent = list;
            else if (node) { list = node->next; free(node); }
          }
          return @ ? @->key : 0;
        }";
    check(text, "list", "recent");
}

#[test]
fn tagged_union() {
    let text = "struct value { struct value *next; int is_text; union { long number; char *text; } as; } *values;
        void add(int is_text) {
          struct value *value = malloc(sizeof *value);
          char *text = calloc(4, 1);
          if (!value || !text) exit(1);
          value->is_text = is_text;
          if (is_text) value->as.text = text; else value->as.number = nondet_int();
          value->next = values; values = value;
        }
        int main(void) {
          while (nondet_int()) { if (nondet_int()) add(1); else add(0); }
          for (struct value *at = values; at; at = at->next) if (@at->is_text) at->as.text[3] = 0;
        }";
    check(text, "", "!");
}

#[test]
fn cursor_between_two_bounds() {
    let text = "struct stack { int *start, *top, *end; };
        void push(struct stack *stack) {
          while (nondet_int()) if (stack->top != stack->end) *stack->top++ = 1;
        }
        int pop(struct stack *stack) {
          int all = 0;
          while (nondet_int() && stack->top != stack->start) all ^= *--stack->top;
          return all;
        }
        int main(void) {
          struct stack stack;
          int capacity = 1 + (nondet_int() & 255);
          if (!(stack.start = calloc(capacity, sizeof(int)))) return 1;
          stack.top = stack.start; stack.end = stack.start + @;
          while (nondet_int()) { if (nondet_int()) push(&stack); else pop(&stack); }
        }";
    check(text, "capacity", "capacity + 1");
}

#[test]
fn copy_into_an_object_of_the_length_of_a_string() {
    let text = "int sprintf(char *, const char *, ...);
        int main(int argc, char **argv) {
          for (int i = 0; i < argc; i++) {
            char *copy = malloc(strlen(argv[i]) + 1), *backup = malloc(strlen(argv[i]) + @);
            if (!copy || !backup) return 1;
            strcpy(copy, argv[i]);
            sprintf(backup, \"%s.bak\", copy);
          }
        }";
    check(text, "5", "4");
}

#[test]
fn function_of_the_program_has_no_summary_of_the_library() {
    let text = "char table[4];
        size_t strlen(const char *text) { size_t n = 0; while (text[n]) n++; return n + 4; }
        int main(void) { return table[strlen(\"\")]; }";
    assert!(!open_lines(text, PRECISE).is_empty());
}

#[test]
fn tag_that_is_written_after_its_member() {
    let text = "struct slot { int is_text; union { long number; char *text; } as; } slots[8];
        void clear(struct slot *slot) { if (slot->is_text) free(slot->as.text); @ }
        int main(void) {
          while (nondet_int()) {
            struct slot *slot = &slots[nondet_int() & 7];
            if (nondet_int()) { clear(slot); slot->is_text = (slot->as.text = malloc(4)) != 0; }
            else if (nondet_int()) { clear(slot); slot->as.number = nondet_int(); }
            else if (slot->is_text) slot->as.text[3] = 1;
          }
        }";
    check(text, "slot->is_text = 0;", "");
}

#[test]
fn tagged_tree() {
    let text = "struct node { int is_pair; union { unsigned leaf; struct { struct node *left, *right; }; }; };
        struct node *parse(void) {
          struct node *node = malloc(sizeof *node);
          if (!node) exit(1);
          node->is_pair = nondet_int() == '(';
          if (!node->is_pair) { node->leaf = nondet_int(); return node; }
          node->left = parse();
          node->right = parse();
          return node;
        }
        unsigned sum(const struct node *node) {
          if (@node->is_pair) return node->leaf;
          unsigned left = sum(node->left);
          return left + sum(node->right);
        }
        int main(void) { return sum(parse()) & 1; }";
    check(text, "!", "");
}

/// C code that builds two kinds of structures in memory from `allocate`. One kind has a pointer at
/// the offset where the other has a number.
const USER_OF_ARENA: &str = "struct node { struct node *next; char *name; } *list;
    struct pair { long key; const char *value; } *last;
    int run(void) {
      for (int c; (c = nondet_int() & 255);) {
        struct node *node = allocate(sizeof *node);
        char *name = allocate(c + 1);
        struct pair *pair = allocate(sizeof *pair);
        if (!node || !name || !pair) break;
        name[c] = 0; node->name = name; node->next = list; list = node;
        pair->key = c; pair->value = \"text\"; last = pair;
      }
      int sum = last ? last->value[2] : 0;
      for (struct node *node = list; node; node = node->next) sum ^= node->name[0];
      return sum;
    }";

#[test]
fn static_arena_with_an_offset() {
    let allocator = "_Alignas(8) char arena[4096]; size_t used;
        void *allocate(size_t size) {
          size = (size + 7) & ~7ul;
          if (size > sizeof arena - used) return 0;
          void *block = arena + used;
          used += @;
          return block;
        }";
    check(
        &format!("{allocator}{USER_OF_ARENA} int main(void) {{ return run(); }}"),
        "size",
        "size / 2",
    );
}

#[test]
fn allocated_arena_with_a_pointer() {
    let allocator = "struct { char *next, *end; } arena;
        void *allocate(size_t size) {
          size = (size + 7) & ~7ul;
          if (size > (size_t)(arena.end - arena.next)) return 0;
          char *block = arena.next;
          arena.next += size;
          return block;
        }";
    let main = "int main(void) {
          char *bytes = malloc(9999);
          if (!bytes) return 1;
          arena.next = bytes; arena.end = bytes + 9999;
          run(); @
          return last && last->key;
        }";
    for faulty in ["free(bytes);", "arena.next = bytes + 8; run();", "memset(bytes, 1, 99); run();"]
    {
        check(&format!("{allocator}{USER_OF_ARENA}{main}"), "", faulty);
    }
}

#[test]
fn arena_of_chunks() {
    let allocator = "struct chunk { struct chunk *previous; size_t used; char bytes[1024]; } *top;
        void *allocate(size_t size) {
          size = (size + 7) & ~7ul;
          if (size > 1024) return 0;
          if (!top || top->used + size > 1024) {
            struct chunk *chunk = @;
            if (!chunk) return 0;
            chunk->previous = top; chunk->used = 0; top = chunk;
          }
          void *block = top->bytes + top->used;
          top->used += size;
          return block;
        }";
    let text = format!("{allocator}{USER_OF_ARENA} int main(void) {{ return run(); }}");
    check(&text, "malloc(sizeof *chunk)", "top ? top : malloc(sizeof *chunk)");
}

#[test]
fn pool_in_unaligned_bytes() {
    let text = "struct block { struct block *next; char bytes[24]; } *spare;
        char pool[4 * sizeof(struct block) + 7];
        int main(void) {
          struct block *first = (struct block *)(((uintptr_t)pool + 7) & ~7ul);
          for (int i = 0; i < 4; i++) { first[i].next = spare; spare = first + i; }
          for (struct block *block = spare; block; block = block->next) {
            char *payload = block->bytes + 2;
            payload[nondet_int() & 15] = 1; @
          }
        }";
    check(text, "", "pool[9] = 1;");
    check(text, "", "payload[nondet_int() & 31] = 1;");
}

#[test]
fn array_within_the_elements_of_another() {
    let text = "struct entry { const char *text; short marks[40]; } table[3] = { {\"a\"}, {\"b\"}, {\"c\"} };
        int main(void) {
          for (unsigned i; (i = nondet_int()) < 3;) {
            short *marks = table[i].marks;
            for (int j = 0; j < @; j++) marks[j] = j;
          }
          return table[nondet_int() & 1].text[1];
        }";
    check(text, "40", "41 - i / 2");
}

#[test]
fn sum_that_is_tested_against_a_capacity() {
    let text = "char buffer[4096]; size_t used;
        void append(size_t count) { if (count <= @ - used) { memset(buffer + used, 1, count); used += count; } }
        int main(void) { for (;;) append(nondet_int() & 255); }";
    check(text, "4096", "4097");
}

#[test]
fn static_table_with_a_sentinel() {
    let text =
        "struct { const char *name; char code; } table[] = { {\"a\", 1}, {\"b\", 2}, {0, 0} };
        int main(void) {
          @
          for (int i = 0; table[i].code; i++) if (table[i].name[0] == nondet_int()) return 1;
        }";
    check(text, "", "table[nondet_int() & 1].name = 0;");
    check(text, "", "table[2].code = 3;");
}

#[test]
fn scan_for_a_format() {
    let text = "int printf(const char *, ...); char *line_end = \"\\n\", letters[2] = \"ab\";
        int main(void) {
          while (nondet_int()) { printf(\"%s%s\", line_end, line_end); line_end = @; }
        }";
    check(text, "\"\"", "letters");
}

#[test]
fn strings_beside_a_signal_handler() {
    let text = "int printf(const char *, ...); void (*signal(int, void (*)(int)))(int);
        char name[16] = \"x\"; volatile int was_called;
        void handler(int number) { printf(\"%s\", name); was_called = 1; @ }
        int main(int count, char **arguments) {
          signal(2, handler);
          if (count < 2) return 0;
          char *given = arguments[1];
          if (strlen(given) < 15) strcpy(name, given);
          return name[strlen(name)];
        }";
    check(text, "", "memset(name, 1, 16); name[15] = nondet_int();");
}

#[test]
fn list_with_a_head_and_a_tail() {
    let text = "struct node { struct node *next; };
        int main(void) {
          struct node *head = 0, *tail = 0;
          while (nondet_int()) {
            struct node *node = calloc(1, sizeof *node);
            if (!node) continue;
            if (!head) head = node; else tail->next = node;
            @ tail = node;
          }
        }";
    check(text, "", "if (nondet_int())");
}

#[test]
fn member_of_a_cleared_local_is_never_indeterminate() {
    let text = "struct options { long other[40]; int level; }; int level, table[4];
        void clear(struct options *options) { @; }
        void adopt(struct options *options) { level = options->level; }
        int main(void) {
          struct options options;
          clear(&options);
          adopt(&options);
          while (nondet_int()) table[level] = 0;
        }";
    check(text, "memset(options, 0, sizeof *options)", "memset(options, 0, sizeof options->other)");
}

#[test]
fn allocation_wrapper_beside_a_handler_that_jumps() {
    let text = "void (*signal(int, void (*)(int)))(int), longjmp(long *, int); int _setjmp(long *);
        long top[32]; struct box { int *value; } *box; int last;
        void handler(int number) { longjmp(top, 1); }
        void fail(const char *format, ...) { longjmp(top, 1); }
        void *allocate(size_t size) {
          void *block = malloc(size);
          if (!block) fail(\"no memory for %zu bytes\", size);
          return block;
        }
        int main(void) {
          if (_setjmp(top)) return 1;
          signal(2, handler);
          struct box *made = allocate(sizeof *made);
          made->value = &last;
          box = made;
          while (nondet_int()) memset(@, 1, 8);
          return *box->value;
        }";
    let is_last_access_open = |hole| open_lines(&text.replace('@', hole), PRECISE).contains(&17);
    assert!(!is_last_access_open("allocate(8)"));
    assert!(is_last_access_open("box"));
}
