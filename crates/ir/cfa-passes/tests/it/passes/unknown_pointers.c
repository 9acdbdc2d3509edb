// A counterexample cannot rely on where the input points.
void *__VERIFIER_nondet_pointer(void);
int main(void) { return *(int *)__VERIFIER_nondet_pointer(); }
