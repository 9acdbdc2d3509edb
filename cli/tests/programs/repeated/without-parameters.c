// expect: FALSE
// run: --function tick
// run: --function next_slot
static unsigned char samples[8];
void tick(void) {
  static int count;
  samples[count] = 1;
  count = count + 1;
}
static int advance(int *position) { return samples[(*position)++]; }
int next_slot(void) {
  static int position;
  return advance(&position);
}
