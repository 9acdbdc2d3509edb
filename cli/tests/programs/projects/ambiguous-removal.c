// expect: ERROR
// run: --remove-function-body f
// output: select one as FILE:f
void f(void) {}
int main(void) {}
