// Arithmetic on the address of one block reaches the next, although no pointer to that has escaped.
int table[4];
_Alignas(8) char arena[256]; size_t used;
void *allocate(size_t size) {
  if (size > 256 - used) return 0;
  void *block = arena + used;
  used += size;
  return block;
}
int main(void) {
  long *first = allocate(8), *second = allocate(8);
  if (!first || !second) return 0;
  *(long *)((uintptr_t)first + 16 - (nondet_int() & 8)) = 9;
  return table[*second]; // FAULT
}
