// expect: TRUE
int input(void);
int main(void) {
  long long a = input(), b = input();
  return a * b + a - b > 0;
}
