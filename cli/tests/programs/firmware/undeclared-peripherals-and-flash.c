// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --verbose --steplimit 600M
// output: neither --device-memory nor --svd declares
// output: proved [out-of-bounds-write]
// no-output: error[
// The code after such an access is analysed, and the calibration value is not taken for 0.
static int counts[4];
int main(void) {
  counts[*(volatile unsigned *)0x40013804 & 3] = 1;
  return 3300 / *(const unsigned short *)0x1ffff7ba;
}
