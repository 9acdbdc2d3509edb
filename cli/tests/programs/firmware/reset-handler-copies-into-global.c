// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: may set 'settings' before the entry function
struct Settings { int shift, table[99]; };
static const struct Settings defaults = {40};
static struct Settings settings;
int main(void);
void reset(void) {
  settings = defaults;
  main();
}
__attribute__((used, section(".isr_vector"))) void (*const vectors[])(void) = {reset};
int main(void) { return 1 << settings.shift; }
