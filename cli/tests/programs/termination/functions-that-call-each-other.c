// expect: TRUE
// run: --checks termination --verbose
// output: ends, as `depth` decreases
// output: ends, as `levels` decreases
unsigned nondet_unsigned(void);
static int list(unsigned levels);

static int value(unsigned depth) { return nondet_unsigned() ? list(depth) : 0; }

static int list(unsigned levels) { return levels > 0 && value(levels - 1); }

int main(void) { return value(nondet_unsigned()); }
