// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdio.h>
#include <stdlib.h>
#include <wchar.h>
#include <wctype.h>

static const wchar_t texts[][4] = {L"", L"a", L"abc"};
static const wchar_t *const numbers[] = {L"", L" -12x", L"0x1F", L"99999999999999999999"};
static wchar_t buffer[8], *end;
static char narrow[8];

static void see_sign(int value) { see((value > 0) - (value < 0)); }
static void see_wide(const wchar_t *base, const wchar_t *at) { see(at ? at - base : -1); }
#define FINDS(f, ...) see_wide(texts[i], CALL(f, texts[i], __VA_ARGS__))
#define CLASS(f) see_truth(CALL(f, c))
#define FORMAT(...) SEE(swprintf, buffer, 8, __VA_ARGS__), see_bytes(buffer, sizeof buffer)

#define PAIRS EACH(i, texts) EACH(j, texts)
#define SIZES for (int n = 0; n < 5; n++)
#define WRITES(call) \
  wmemset(buffer, '#', 8), wcscpy(buffer, texts[i]), see(call - buffer), see_bytes(buffer, sizeof buffer)

static void cases(void) {
  CASE EACH(i, texts) SEE(wcslen, texts[i]);
  CASE PAIRS WRITES(wcscat(buffer, texts[j]));
  CASE PAIRS SIZES WRITES(wcsncat(buffer, texts[j], n));
  CASE PAIRS SIZES WRITES(wcsncpy(buffer, texts[j], n));
  CASE PAIRS SIZES WRITES(wmemcpy(buffer, texts[j], n));
  CASE PAIRS SIZES WRITES(wmemmove(buffer + i, buffer + j, n));
  CASE PAIRS see_sign(CALL(wcscmp, texts[i], texts[j])), FINDS(wcsstr, texts[j]), FINDS(wcspbrk, texts[j]);
  CASE PAIRS SIZES see_sign(CALL(wcsncmp, texts[i], texts[j], n)), see_sign(CALL(wmemcmp, texts[i], texts[j], n));
  CASE PAIRS SEE(wcsspn, texts[i], texts[j]), SEE(wcscspn, texts[i], texts[j]);
  CASE PAIRS FINDS(wcschr, texts[j][0]), FINDS(wcsrchr, texts[j][1]), FINDS(wmemchr, texts[j][1], 3);
  CASE EACH(i, texts) SIZES SEE(wcsnlen, texts[i], n);
  CASE see(!(end = CALL(wcsdup, texts[2]))), see_bytes(end, 16);
  CASE SIZES see_wide(buffer, CALL(wcstok, n ? 0 : wcscpy(buffer, L",a,,bc"), L",", &end)), see_wide(buffer, end);
  CASE EACH(i, numbers) SEE(wcstol, numbers[i], &end, 0), see_wide(numbers[i], end), SEE(wcstoul, numbers[i], 0, 10);
  CASE EACH(i, numbers) SEE(wcstoll, numbers[i], 0, 16), SEE(wcstoull, numbers[i], 0, 1);
  CASE SIZES SEE(mbstowcs, buffer, "ab", n), see_bytes(buffer, 16), SEE(mbstowcs, 0, "ab", n);
  CASE SIZES SEE(wcstombs, narrow, L"ab", n), see_bytes(narrow, 4), SEE(wcstombs, 0, L"ab", n);
  CASE SEE(mbstowcs, buffer, "a\xe9", 4), SEE(wcstombs, narrow, L"a\xe9", 4), SEE(wctomb, narrow, 0x100);
  CASE SEE(mbtowc, buffer, "a", 1), see(buffer[0]), SEE(mbtowc, 0, "", 1), SEE(mbtowc, 0, 0, 0), SEE(wctomb, narrow, 'a');
  CASE for (int c = -1; c < 300; c++) {
    CLASS(iswalnum), CLASS(iswalpha), CLASS(iswblank), CLASS(iswcntrl), CLASS(iswdigit), CLASS(iswgraph);
    CLASS(iswlower), CLASS(iswprint), CLASS(iswpunct), CLASS(iswspace), CLASS(iswupper), CLASS(iswxdigit);
    SEE(towlower, c), SEE(towupper, c), SEE(btowc, c), SEE(wctob, c);
  }
  CASE FORMAT(L"%d|%2ls", -12, L"a"), FORMAT(L"%lc%c%-3s|", L'\x100', 'b', "c"), FORMAT(L"%s", L"abc"), FORMAT(L"%x", 255);
  CASE FORMAT(L"%ls", L"too long a text");
  CASE_READING("ab") SEE(getwchar), SEE(getwc, stdin), SEE(fgetwc, stdin);
  CASE_READING("a\nbc") SIZES see_wide(buffer, CALL(fgetws, buffer, n, stdin)), see(buffer[0]), see(buffer[1]);
}
