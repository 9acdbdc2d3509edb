// A callee writes and releases only after its caller has relied on the contrary.
int phase, position, table[4], *kept;
static void step(int depth) {
  if (depth > 0) step(depth - 1);
  if (phase == 2) position = 9;
  if (phase == 3) free(kept); // ALARM
}
int main(void) {
  if (!(kept = malloc(sizeof *kept))) return 1;
  for (;;) {
    position = 1;
    table[position] = 0;
    *kept = 0;
    step(2);
    table[position] = 1; // ALARM
    *kept = 1; // ALARM
    phase = (phase + 1) & 3;
  }
}
