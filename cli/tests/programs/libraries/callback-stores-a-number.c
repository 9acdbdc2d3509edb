// expect: UNKNOWN
// output: does `pick` restrict what `choose` may read, write or return?
static int table[4];
int pick(void (*choose)(int *index)) {
  int index = 0;
  choose(&index);
  return table[index];
}
