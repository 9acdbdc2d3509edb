// expect: UNKNOWN
// run: --checks assertions --preset absint
// run: --checks assertions -DLARGE
// output: .c:14:3: unknown [unsupported]
// No edge leads to the label, so the assertion is not listed. A large program has a stage of passes.
extern void reach_error(void);
#define TIMES_16(x) x x x x x x x x x x x x x x x x
unsigned state;

int main(void) {
#ifdef LARGE
  TIMES_16(TIMES_16(TIMES_16(state = state * 3 + 1;)))
#endif
  __asm__ goto("jmp %l0" :::: enabled);
  return 0;
enabled:
  reach_error();
}
