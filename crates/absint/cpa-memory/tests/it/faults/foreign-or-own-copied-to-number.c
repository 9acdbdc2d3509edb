extern int *outside; static int position, table[4], *both[2], *source[1], *copy[1];
int main(void) {
  both[0] = outside;
  both[1] = &position;
  source[0] = both[nondet_int() != 7];
  memcpy((void *)((uintptr_t)copy / 8 * 8), source, 8);
  *copy[0] = 9;
  return table[position]; // FAULT
}
