// expect: UNKNOWN
// output: a locale other than "C"
#include <assert.h>
#include <locale.h>
#include <wchar.h>
int main(void) {
  setlocale(LC_ALL, "");
  wchar_t text[4];
  assert(swprintf(text, 4, L"%s", "\xc3\xa4") < 0);
}
