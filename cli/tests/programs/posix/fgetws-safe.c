// expect: TRUE
#include <stdio.h>
#include <wchar.h>
int main(void) {
  wchar_t line[100] = L"", copy[100];
  if (!fgetws(line, 100, stdin)) return 1;
  size_t length = wcslen(line);
  if (length > 0 && line[length - 1] == L'\n') line[length - 1] = 0;
  wcscpy(copy, line);
  wprintf(L"%ls\n", copy);
}
