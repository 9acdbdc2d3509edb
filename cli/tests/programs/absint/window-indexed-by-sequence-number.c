// expect: FALSE
// run: --64
// output: seen[number - first]
// Offsets accumulate modulo 2^64, so all executions get past the store.

static char window[16], seen[2];
int main(int argc, char **argv) {
  unsigned long first = 0x7ffffffffffffffe, distance = (argc + 1u) % 8, number = first + distance;
  char *base = window - first;
  base[number] = 1;
  return seen[number - first];
}
