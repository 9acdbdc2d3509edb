// expect: UNKNOWN
// run: --target arm-none-eabi --preset bmc-sat
// output: strtok_r
char *strtok_r(char *, const char *, char **);
void reach_error(void);
int main(void) {
  char text[] = "a", *rest;
  strtok_r(text, ",", &rest);
  if (!rest) reach_error();
}
