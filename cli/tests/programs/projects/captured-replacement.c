// expect: ERROR
// run: --replace-function f=g
// output: a local 'g' hides
void f(void), g(void);
int main(void) { int g; f(); }
