// expect: UNKNOWN
// run: --preset interval
// output: intervals do not exclude the target
void reach_error(void);
double __VERIFIER_nondet_double(void);
int main(void) {
  double x = __VERIFIER_nondet_double(), y = 0;
  if (!(x == 1.0)) return 0;
  for (int i = 0; i < 1000; i++) {
    if (!(x < 2.0)) reach_error();
    double in = __VERIFIER_nondet_double();
    if (!(in >= -1.0 && in <= 1.0)) return 0;
    y = 0.5 * y + in;
    if (y > 100.0) reach_error();
    if (i == 50 && __VERIFIER_nondet_double() > 0) x = __builtin_nan("");
  }
}
