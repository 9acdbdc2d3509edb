// expect: UNKNOWN
// run: --steplimit 300M
// output: 'sqrt' without its declaration in <math.h>
// gcc 12 uses the prototype of its builtin, so the result is no `int`.
#include <assert.h>

int main(int argc, char **argv) {
  double root = sqrt(2.0 * argc);
  assert(root == (long)root);
}
