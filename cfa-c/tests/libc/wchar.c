// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <wchar.h>

static const wchar_t texts[][4] = {L"", L"a", L"abc"};
static wchar_t buffer[8];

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
}
