// expect: FALSE
// run: --spec ../../../../examples/no-overflow.prp --confirm --self-check
// output: Confirmed:
// output: accepted by the self-check
// no-output: Not confirmed
// output: (no-overflow)
// output: 2147483647 + 1 does not fit in `int`
// no-output: wraps around
int input(void);
int main(void) { return input() + 1; }
