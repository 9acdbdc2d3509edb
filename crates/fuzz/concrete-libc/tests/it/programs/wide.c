#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

#define OFFSET(pointer, start) ((pointer) ? (int)((pointer) - (start)) : -1)

static void convert(const char *bytes, const wchar_t *wide, int limit, int room) {
  char narrowed[8] = "#######";
  wchar_t widened[8] = L"#######";
  const char *next_byte = bytes;
  const wchar_t *next_wide = wide;
  printf("%d %d: %zd", limit, room, mbsnrtowcs(widened, &next_byte, limit, room, NULL));
  printf(" %zd", wcsnrtombs(narrowed, &next_wide, limit, room, NULL));
  printf(" %d %d %x %s;", OFFSET(next_byte, bytes), OFFSET(next_wide, wide), widened[1], narrowed);
  next_byte = bytes, next_wide = wide;
  printf(" %zd %zd", mbsrtowcs(NULL, &next_byte, room, NULL), wcsrtombs(NULL, &next_wide, room, NULL));
  printf(" %zd", mbsrtowcs(widened, &next_byte, room, NULL));
  printf(" %zd", wcsrtombs(narrowed, &next_wide, room, NULL));
  printf(" %d %d %x %s;", OFFSET(next_byte, bytes), OFFSET(next_wide, wide), widened[2], narrowed);
  printf(" %zd %zd\n", mbstowcs(widened, bytes, room), wcstombs(narrowed, wide, room));
}

static void compare(const wchar_t *a, const wchar_t *b) {
  printf("%d %d %d %d", wcscmp(a, b), wcscoll(a, b), wcsncmp(a, b, 2), wmemcmp(a, b, 1));
  printf(" %d %d %zu %zu", wcscasecmp(a, b), wcsncasecmp(a, b, 2), wcsspn(a, b), wcscspn(a, b));
  wchar_t *found[] = {wcschr(a, *b), wcsrchr(a, *b), wcschrnul(a, *b),
                      wcsstr(a, b),  wcspbrk(a, b),  wmemchr(a, *b, wcslen(a))};
  for (int i = 0; i < 6; i++) printf(" %d", OFFSET(found[i], a));
  printf(" %zu %d %d\n", wcsnlen(a, 2), wcswidth(a, 1), wcswidth(a, 9));
}

int main(void) {
  const wchar_t *words[] = {L"", L"abcab", L"ABx", L"ca", L"a\x20ac", L"\t", L"\xe9"};
  for (int i = 0; i < 7; i++)
    for (int j = 0; j < 7; j++) compare(words[i], words[j]);

  wchar_t text[20], *rest;
  wmemset(text, L'#', 20);
  printf("%td\n", wcpncpy(text, L"ab", 4) - text);
  printf("%d %d\n", text[3], text[4]);
  wcpcpy(wmempcpy(text, L",one", 4), L",,two");
  wcsncat(wcscat(text, L" "), L"three", 3);
  wmemmove(text + 1, text, 3);
  printf("%ls\n", wcsdup(wcsncpy(text, L"xyz", 1)));
  for (wchar_t *token = wcstok(text, L", ", &rest); token; token = wcstok(NULL, L", ", &rest))
    printf("%ls %d\n", token, OFFSET(rest, text));

  for (wint_t c = 0; c < 300; c += 7)
    printf("%d %d %d %d %d\n", !iswctype(c, wctype("alnum")), iswctype(c, wctype("none")),
           towctrans(c, wctrans("toupper")), towctrans(c, wctrans("tolower")), towctrans(c, 0));

  for (int limit = 0; limit < 6; limit++)
    for (int room = 0; room < 6; room++) {
      convert("abc", L"abc", limit, room);
      convert("ab\xe9z", L"ab\x20acz", limit, room);
    }
}
