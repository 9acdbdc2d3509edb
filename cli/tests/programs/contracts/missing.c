// expect: ERROR
// run: --replace-call-with-contract f
// output: no file has a contract of 'f'
void f(void);
int main(void) { f(); }
