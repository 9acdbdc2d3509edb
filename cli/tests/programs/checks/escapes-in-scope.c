// expect: TRUE
int input(void);
int *saved;
void f(void) {
  int x;
  saved = &x;
  *saved = 1;
}
int main(void) {
  while (input()) f();
}
