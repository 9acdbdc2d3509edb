// expect: TRUE
int input(void);
int main(void) {
  int d = input();
  return (d > 0 && 9 / d) + (d < 1 ? 0 : 9 % d) + sizeof(1 / d);
}
