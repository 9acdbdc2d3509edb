// expect: UNKNOWN
// run: --checks termination --verbose --steplimit 400M
// output: ends, as `levels` decreases
// no-output: ends, as `depth`
// no-output: ends, as `same`
unsigned nondet_unsigned(void);
static int value(unsigned depth);

static int list(unsigned levels) { return levels > 0 && value(levels - 1); }

static int group(unsigned same) { return nondet_unsigned() && value(same); }

static int value(unsigned depth) { return nondet_unsigned() ? !list(depth) : !group(depth); }

int main(void) { return value(nondet_unsigned()); }
