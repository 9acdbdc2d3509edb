// expect: FALSE
// output: error[stack-overflow]
unsigned __VERIFIER_nondet_uint(void);

static unsigned sum(unsigned count) { return count ? count + sum(count - 1) : 0; }

int main(void) { return sum(__VERIFIER_nondet_uint()) == 3; }
