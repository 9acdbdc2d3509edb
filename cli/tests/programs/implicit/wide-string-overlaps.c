// expect: FALSE
// output: error[overlapping-copy]
// The function has a precondition that the accesses of its model do not show.
#include <string.h>
#include <wchar.h>

int main(void) {
  wchar_t text[8] = L"abc";
  return wcscpy(text, text + 1) == 0;
}
