// A store through what may be a number reaches only the objects whose addresses have flowed into that number.
struct cell { long tag, value; };
union { long number; struct cell *cell; } slots[8];
int exposed[1], hidden[1], table[4];
uintptr_t hash;
int main(void) {
  hash = (uintptr_t)hidden % 101;
  slots[nondet_int() & 7].cell = malloc(sizeof(struct cell));
  slots[nondet_int() & 7].number = nondet_int() ? nondet_int() : (long)((uintptr_t)exposed * 3);
  struct cell *cell = slots[nondet_int() & 7].cell;
  cell->tag = 9; // ALARM
  cell->value = 9; // The line before has checked the pointer.
  table[hidden[0]] = 1;
  return table[exposed[0]]; // ALARM
}
