// expect: ERROR
// run: --64 --specifications broken.spec
// output: broken.spec:2:52: 'size' is not a parameter
int main(void) { return 0; }
