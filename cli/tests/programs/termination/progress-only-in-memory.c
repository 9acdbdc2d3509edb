// expect: TRUE
// run: --checks termination
// output: termination
int main(void) {
  int flags[3] = {0};
  while (!flags[2]) flags[flags[0] + flags[1]] = 1;
}
