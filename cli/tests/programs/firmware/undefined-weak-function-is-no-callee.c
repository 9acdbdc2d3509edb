// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+4
__attribute__((weak)) int on_vendor(void);
static int on_class(void) { return 1; }
static int (*volatile callbacks[2])(void) = {on_vendor, on_class};
int main(void) {
  int (*callback)(void) = callbacks[*(volatile unsigned *)0x40000000 & 1];
  return callback ? 1 / callback() : 0;
}
