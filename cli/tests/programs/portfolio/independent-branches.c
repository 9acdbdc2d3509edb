// expect: TRUE
// run: --spec ../unreach-call.prp --stats --steplimit 2G
// output: Engine large blocks
// output: Engine branch and bound
// Neither engine applies to the whole program: one branch has floats, and the other a loop.
int __VERIFIER_nondet_int(void);
float __VERIFIER_nondet_float(void);
void reach_error(void);

static void controller(void) {
  for (int phase = 0, mode = 0;;) {
    int event = __VERIFIER_nondet_int();
    if (event == 0) return;
    if (event == 1) mode = (mode + 1) % 7;
    if (event == 2) phase = (phase * 7 + mode * 3) % 120;
    if (event == 3) phase = (phase * phase + 3) % 120;
    if (phase == 61) reach_error();
  }
}

static void polynomial(void) {
  float x = __VERIFIER_nondet_float();
  if (!(x >= 0.0f && x <= 1.0f)) return;
  float y = 1.0f + 0.5f * x - 0.125f * x * x + 0.0625f * x * x * x;
  float z = y * y * y - x * x * y;
  if (z > 4.0f) reach_error();
}

int main(void) {
  if (__VERIFIER_nondet_int()) controller();
  else polynomial();
}
