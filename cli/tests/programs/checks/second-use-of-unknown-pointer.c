// expect: UNKNOWN
// run: --steplimit 500M
// output: use of a pointer whose object is unknown
// no-output: internal error
int __VERIFIER_nondet_int(void);
char *external(void);
int main(void) {
  char buffer[4], *to = buffer;
  if (__VERIFIER_nondet_int() == 77) to = external();
  if (!to) return 0;
  for (const char *format = "i "; *format; format++) {
    if (*format == 'i') to[0] = 1;
    else to[0] = 2;
  }
}
