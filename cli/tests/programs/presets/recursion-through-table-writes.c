// expect: FALSE
// run: --64 --spec ../unreach-call.prp --preset kinduction
// The summary of `tune` must include what its callee writes.
void reach_error(void), abort(void), *malloc(unsigned long);
int __VERIFIER_nondet_int(void);
struct frontend { void (*tune)(struct frontend *, int); };
int is_locked;
int calls;
void unlock(void) { is_locked = 0; }
void tune(struct frontend *frontend, int depth) {
  if (depth == 2) unlock();
  else frontend->tune(frontend, depth + 1);
  calls++;
}
struct frontend operations = {tune};
int main(void) {
  is_locked = 1;
  tune(&operations, 0);
  if (!is_locked) reach_error();
}
