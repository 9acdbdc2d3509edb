// expect: TRUE
// output: Checked: assertions, memory, overflow, division, shift
int main(void) {
ERROR:
  return 1;
}
