// expect: FALSE
int main(void) {
  static const int c[2] = {1};
  *(int *)c = 2;
}
