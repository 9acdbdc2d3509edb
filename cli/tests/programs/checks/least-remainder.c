// expect: FALSE
// output: signed division overflow
int input(void);
int main(void) {
  return input() % -1;
}
