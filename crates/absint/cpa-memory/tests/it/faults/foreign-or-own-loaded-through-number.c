extern int *outside; static int position, table[4], *both[2], *source[1];
int main(void) {
  both[0] = outside;
  both[1] = &position;
  source[0] = both[nondet_int() != 7];
  int *pointer = *(int **)((uintptr_t)source / 8 * 8);
  *pointer = 9;
  return table[position]; // FAULT
}
