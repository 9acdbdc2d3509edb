// expect: FALSE
// run: --64 --spec ../unreach-call.prp --preset kinduction
// `tune` reaches the error through its callee, so no summary may replace it.
void reach_error(void), abort(void), *malloc(unsigned long);
int __VERIFIER_nondet_int(void);
struct frontend { void (*tune)(struct frontend *, int); };
int is_locked;
int calls;
void check(int depth) { if (depth == 2) reach_error(); }
void tune(struct frontend *frontend, int depth) {
  check(depth);
  if (depth < 3) frontend->tune(frontend, depth + 1);
  calls++;
}
struct frontend operations = {tune};
int main(void) { tune(&operations, 0); }
