// expect: UNKNOWN
// run: --checks assertions --preset value
// output: too imprecise
// no-output: not supported
void reach_error(void);
unsigned __VERIFIER_nondet_uint(void);
static int one(void) { return 1; }
struct queue { int (*first)(void); unsigned char items[1024]; } queue = {one};
int main(void) {
  ((unsigned char *)&queue)[16 + __VERIFIER_nondet_uint() % 512] = 0;
  if (queue.first() != 1) reach_error();
}
