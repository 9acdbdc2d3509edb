// expect: TRUE
// run: --64 --spec ../unreach-call.prp --preset impact
// run: --64 --spec ../unreach-call.prp --preset kinduction
// run: --64 --spec ../unreach-call.prp --preset predicate --option analysis.ignoreMemoryWithBam=false
// `tune` may call itself through the pointer. Its summary havocs `depth`, but keeps the lock.
void reach_error(void), abort(void), *malloc(unsigned long);
int __VERIFIER_nondet_int(void);
struct frontend { void (*tune)(struct frontend *, int); };
int is_locked;
int depth;
void tune(struct frontend *frontend, int channel) {
  if (++depth > 100) abort();
  if (frontend->tune) frontend->tune(frontend, channel);
  depth--;
}
struct frontend operations = {tune};
int main(void) {
  struct frontend *frontend = __VERIFIER_nondet_int() ? &operations : malloc(sizeof *frontend);
  while (__VERIFIER_nondet_int()) {
    if (is_locked) reach_error();
    is_locked = 1;
    tune(frontend, 0);
    if (!is_locked) reach_error();
    is_locked = 0;
  }
}
