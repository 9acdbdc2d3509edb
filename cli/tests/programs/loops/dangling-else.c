// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
extern void reach_error(void);
extern int __VERIFIER_nondet_int(void);
int main(void) {
  int on = __VERIFIER_nondet_int(), i = 0;
  if (on)
    while (i < 20) i++;
  else
    reach_error();
  return 0;
}
