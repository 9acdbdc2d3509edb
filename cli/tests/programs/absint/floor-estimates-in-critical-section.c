// expect: UNKNOWN
// run: --preset absint --verbose --interrupt handler --interrupt-mask mask,unmask
// output: unknown [out-of-bounds-write] `loaded[index]`
// output: unknown [out-of-bounds-write] `returned[index]`
// The floor keeps the states with masked interrupts apart. Its estimates must cover those too.
int __VERIFIER_nondet_int(void);
void mask(void), unmask(void);

#define TEN(x) x x x x x x x x x x
// No pass inlines a function with this code.
#define LONG TEN(TEN(if (__VERIFIER_nondet_int()) calls = 1;))

int indices[2] = {1, 1}, seen, *volatile shared;
volatile int calls;
char loaded[4], returned[4];

void handler(void) {
  int *pointer = shared;
  if (pointer) seen = *pointer;
}

void share_local(void) {
  int local = 1;
  shared = &local;
  shared = 0;
}

void clear(int at) {
  LONG
  int index = indices[at];
  loaded[index] = 0;
}

int choose(int is_masked) {
  LONG
  if (!is_masked) return 1;
  mask();
  return __VERIFIER_nondet_int() & 127;
}

int main(void) {
  indices[1] = __VERIFIER_nondet_int() & 127;
  share_local();
  clear(0);
  mask();
  clear(1);
  unmask();
  int index = choose(__VERIFIER_nondet_int());
  returned[index] = 0;
  unmask();
  return seen + calls;
}
