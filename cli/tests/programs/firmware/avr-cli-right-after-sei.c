// expect: UNKNOWN
// run: --target avr --interrupt handler --preset bmc-sat
// output: right after it
void reach_error(void);
static volatile char is_inconsistent;
void handler(void) { if (is_inconsistent) reach_error(); }
int main(void) {
  __asm volatile("cli");
  is_inconsistent = 1;
  __asm volatile("sei");
  __asm volatile("cli");
  is_inconsistent = 0;
}
