// expect: UNKNOWN
// run: --preset bmc-incremental
// output: not modelled (result of 'swprintf')
#include <assert.h>
#include <locale.h>
#include <wchar.h>
int main(void) {
  setlocale(LC_ALL, "");
  wchar_t text[4];
  swprintf(text, 4, L"%c", 0xe4);
  assert(text[0] != 0xe4);
}
