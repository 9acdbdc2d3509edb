// expect: FALSE
// run: --target avr
// output: out-of-bounds-write
// no-output: error[assertion]
void reach_error(void);
char *__itoa(int, char *, int);
int main(void) {
  char text[6];
  __itoa(-1234, text, 10);
  if (text[0] != '-' || text[1] != '1' || text[4] != '4' || text[5]) reach_error();
  __itoa(-1, text, 16);
  if (text[0] != 'f' || text[4]) reach_error();
  __itoa(-12345, text, 10);
}
