// expect: UNKNOWN
// run: --target arm-none-eabi --timelimit 6s
// output: strtok_r
char *strtok_r(char *, const char *, char **);
void reach_error(void);
int main(void) {
  char text[] = "a", *rest;
  strtok_r(text, ",", &rest);
  if (!rest) reach_error();
}
