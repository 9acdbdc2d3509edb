// expect: TRUE
int main(void) {
  return (int)-2147483648.9 + (int)2147483647.9 + (unsigned)-0.9 + (int)-2147483648.f;
}
