// expect: TRUE
// run: --undefined-functions skip
// output: makes no invalid access
void use(char *);
int main(void) {
  char b[8] = "abc";
  use(b);
}
