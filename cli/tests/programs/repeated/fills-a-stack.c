// expect: FALSE
// run: --function push --confirm
// run: --function push --confirm --unwind 2
// output: 'push' is called again and again
// output: Confirmed:
static int stack[4], top;
void push(int value) { stack[top++] = value; }
