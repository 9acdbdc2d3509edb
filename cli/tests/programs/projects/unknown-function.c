// expect: ERROR
// run: --remove-function-body g
// run: --replace-function g=main
// run: --replace-function main=g
// run: --function g
// output: there is no function 'g'
int main(void) {}
