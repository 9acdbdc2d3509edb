// SPDX-License-Identifier: Apache-2.0
//! Idioms that are proved, and their faulty twins that are not.

use algo_absint::UNITS;

use crate::open_lines;

/// `@` in the text is replaced by `safe`, and then by `faulty`.
fn check(text: &str, safe: &str, faulty: &str) {
    let open = |hole| Vec::from_iter(open_lines(&text.replace('@', hole), UNITS));
    assert_eq!(open(safe), [], "these lines are open");
    assert!(!open(faulty).is_empty(), "the faulty twin is proved");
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
