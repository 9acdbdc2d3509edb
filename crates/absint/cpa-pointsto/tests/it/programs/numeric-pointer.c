// An address that leaves the program may come back as a plain number. Code goes on after a store to a fixed address.
long read(int, void *, size_t), write(int, const void *, size_t);
int table[2];
static void put(int *to) { *to = 1; } // ALARM
int main(void) {
  char *block = malloc(1), *back = 0;
  if (!block) return 1;
  put((int *)0x40000000);
  write(4, &block, sizeof block);
  read(3, &back, sizeof back);
  free(back); // ALARM
  *block = 0; // ALARM
  return table[nondet_int()]; // ALARM
}
