// expect: FALSE
// run: --64 --checks all
unsigned nondet_unsigned(void);
int main(void) {
  char packet[8] = { 0 };
  char *field = packet + nondet_unsigned();
  return field < packet + 8 ? *field : 0;
}
