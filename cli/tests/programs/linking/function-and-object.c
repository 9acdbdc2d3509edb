// expect: ERROR
// run: --64
// output: both a function and an object
extern int x;
int main(void) {
  return x;
}
