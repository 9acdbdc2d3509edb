// expect: TRUE
int main(void) {
  static const int c[4] = {1};
  static const char *names[2] = {"a"};
  names[1] = "b";
  return 1 / c[0];
}
