// expect: UNKNOWN
// run: --target arm-none-eabi
// output: a conversion that the C library may lack
int scanf(const char *, ...);
void reach_error(void);
int main(void) {
  int number;
  if (scanf("%*f %d", &number) == 1) reach_error();
}
