// expect: UNKNOWN
// run: --checks termination --verbose --steplimit 300M
// output: Verification result: UNKNOWN
// no-output: ends, as
void update(int *);

int main(void) {
  for (int i = 0; i < 10; i++) update(&i);
}
