// expect: TRUE
// run: --self-check
// output: of the precision levels of abstract interpretation
// output: the witness of the verdict was accepted by the self-check
unsigned char nondet_uchar(void);
int limit, table[256];

static void fill(int count) {
  for (int i = 0; i < count; i++)
    for (int j = 0; j < 4; j++) table[i] = j;
}

int main(void) {
  fill(nondet_uchar());
  limit = 7;
  fill(nondet_uchar());
  return limit;
}
