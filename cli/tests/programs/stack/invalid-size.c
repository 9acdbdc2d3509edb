// expect: ERROR
// run: --stack-size 0
// run: --stack-size 8MB
// run: --stack-size 99999999999999G
// output: expected a size from 64 bytes to 1024G
int main(void) {}
