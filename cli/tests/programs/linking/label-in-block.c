// expect: UNKNOWN
// run: --64
// output: an alias of 'g'
void reach_error(void);
void g(void) { reach_error(); }
int main(void) {
  void f(void) __asm__("g");
  f();
}
