// expect: FALSE
// output: error[out-of-bounds-read]
// The function has a precondition that the accesses of its model do not show.
#include <string.h>
#include <wchar.h>

int main(void) {
  wchar_t text[8] = L"abc";
  return wmemcmp(text, L"x", 8);
}
