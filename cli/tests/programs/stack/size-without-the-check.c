// expect: ERROR
// run: --stack-size 1M --checks memory
// output: --stack-size has no effect unless the stack is checked
int main(void) {}
