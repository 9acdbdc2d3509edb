// expect: ERROR
// run: --interrupt tock
// output: no function 'tock'
int main(void) {}
