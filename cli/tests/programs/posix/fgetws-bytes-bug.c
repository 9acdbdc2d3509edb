// expect: FALSE
#include <stdio.h>
#include <wchar.h>
int main(void) {
  wchar_t answer[4];
  return fgetws(answer, sizeof answer, stdin) != 0;
}
