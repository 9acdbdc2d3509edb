// expect: TRUE
#include <wchar.h>

int main(void) {
  wchar_t text[8] = L"abc";
  return wcsncat(text, text + 1, 0) == 0;
}
