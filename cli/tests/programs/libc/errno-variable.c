// expect: TRUE
// run: --target avr
extern int errno;
long strtol(const char *, char **, int);
void reach_error(void);
int main(void) {
  if (errno != 0) reach_error();
  strtol("99999999999", 0, 10);
  if (errno != 34) reach_error();
}
