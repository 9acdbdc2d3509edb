// expect: TRUE
#include <wchar.h>
int main(void) {
  wchar_t label[16];
  swprintf(label, 16, L"item %d", 12);
  return wcslen(label);
}
