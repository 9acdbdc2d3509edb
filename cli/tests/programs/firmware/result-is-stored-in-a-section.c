// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000
// The function is not in a table, though its name is in an assignment to an object with a section.
static unsigned trim __attribute__((section(".retained")));
static unsigned read_word(unsigned index) { return ((volatile unsigned *)0x40000000)[index]; }
int main(void) {
  trim = read_word(3);
  return 0;
}
