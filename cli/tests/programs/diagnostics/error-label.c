// expect: TRUE
// output: Checked: assertions, memory, overflow, division, shift, data-race, deadlock, stack
int main(void) {
ERROR:
  return 1;
}
