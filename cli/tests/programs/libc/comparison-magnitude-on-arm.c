// expect: UNKNOWN
// run: --target aarch64-linux-gnu
// output: result of 'memcmp'
int memcmp(const void *, const void *, unsigned long);
void reach_error(void);
int main(void) {
  char one[] = "c", other[] = "a";
  int order = memcmp(one, other, 1);
  if (order != 1 && order != 2) reach_error();
}
