// SPDX-License-Identifier: Apache-2.0
// The counter and the array are members of a structure.
static struct stack {
  int used;
  char items[500];
} stack;

int main(void) {
  struct stack *own = &stack;
  for (own->used = 0; own->used < 500; own->used++) own->items[own->used] = 1;
  return 0;
}
