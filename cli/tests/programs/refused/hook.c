// expect: UNKNOWN
// run: --verbose
// output: call of '__poll'
// no-output: proved [out-of-bounds-read] `table[position]`
// no-output: unreachable [
struct operations { int (*get)(int, int); };
void install(struct operations *), __poll(void);
static int table[4], position;
static int get(int a, int b) { return table[position]; }
int main(void) {
  struct operations operations = {get};
  install(&operations);
  position = 9;
  __poll();
}
