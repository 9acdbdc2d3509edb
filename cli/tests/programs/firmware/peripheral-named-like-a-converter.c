// expect: UNKNOWN
// run: --target arm-none-eabi --svd load-cell.svd --steplimit 600M
// output: the range of an analog input
// The `ADC` in `LOADCELL` withholds the counterexample, but gives a proof no range of values.
static char counts[4];
int main(void) { counts[*(volatile unsigned *)0x40000000 >> 8] = 1; }
