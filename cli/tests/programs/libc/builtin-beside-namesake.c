// expect: TRUE
void reach_error(void);
long expect(long value, long wanted) { return wanted; }
int main(void) {
  if (__builtin_expect(0, 1) || !expect(0, 1)) reach_error();
}
