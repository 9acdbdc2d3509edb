// expect: TRUE
// run: --function push
// run: --function push --checks default,termination
// run: --function push --unwind 2
// output: 'push' is called again and again
static int stack[4], top;
void push(int value) {
  if (top < 4) stack[top++] = value;
}
