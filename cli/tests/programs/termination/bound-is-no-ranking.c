// expect: UNKNOWN
// run: --checks termination --unwind 3
// output: unwinding bound
// no-output: ends, as
int main(void) {
  for (unsigned char c = 0; c <= 255; c++) {}
}
