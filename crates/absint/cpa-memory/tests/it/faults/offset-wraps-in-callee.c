// The two moves add up to the distance modulo 2^64.
char window[16], seen[2], *base;
void mark(size_t number) { base[number] = 1; }
int main(void) {
  size_t first = 0x7ffffffffffffffe, distance = 2 + (nondet_int() & 3);
  base = window - first;
  mark(first + distance);
  return seen[distance]; // FAULT
}
