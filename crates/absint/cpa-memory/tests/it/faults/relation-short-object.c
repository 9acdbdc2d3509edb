// SPDX-License-Identifier: Apache-2.0
// An object that is too small for one field of a relation.
static unsigned sink;
struct node { int tag; int len; };
struct list { int tag; int len; int *items; };
struct node leaf = {0, 7};
int size(struct node *n) { for (int k = 0; k < 3; k++) for (int j = 0; j < 3; j++) for (int i = 0; i < 3; i++) sink += i; return n->len; }
int main(void) {
  int n = nondet_int(); if (n < 1 || n > 100) return 0;
  struct list *l = malloc(sizeof *l); int *p = malloc(n * sizeof(int));
  if (!l || !p) return 0;
  l->tag = 1; l->items = p; l->len = n;
  leaf.tag = nondet_int();
  sink += size(nondet_int() ? (struct node *)l : &leaf);
  int a[4] = {0};
  return a[leaf.len]; // FAULT
}
