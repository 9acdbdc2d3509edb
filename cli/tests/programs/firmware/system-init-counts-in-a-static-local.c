// expect: UNKNOWN
// run: --target arm-none-eabi --steplimit 600M
// output: whether the static objects get their values after 'SystemInit'
static int next(void) {
  static unsigned char count;
  return count++;
}
void SystemInit(void) { next(); }
int main(void) { return 100 / next(); }
