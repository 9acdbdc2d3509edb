// expect: FALSE
// output: use-after-scope
// The variable that has received the block no longer holds it at the return.
static char *latest;
static void descend(int depth) {
  char *block = __builtin_alloca(1);
  latest = block;
  block = 0;
  if (depth == 0) return;
  descend(depth - 1);
  *latest = 1;
}
int main(void) { descend(1); }
