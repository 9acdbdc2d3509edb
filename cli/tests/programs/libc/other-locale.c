// expect: UNKNOWN
// output: a locale other than "C"
#include <assert.h>
#include <locale.h>
#include <wctype.h>
int main(void) {
  setlocale(LC_ALL, "C.UTF-8");
  assert(!iswalpha(0xe4));
}
