// expect: FALSE
// run: --64
// output: 9223372036854775807 + 1 does not fit in `int64_t`
// On this target, the analysis does not tell `long` from `long long`.
long input(void);
int main(void) { return input() + 1 > 0; }
