// expect: FALSE
// output: out of integer range
int input(void);
int main(void) {
  return (int)(float)input();
}
