// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <libintl.h>
#include <locale.h>

static const char texts[] = "file\0files";

static void cases(void) {
  CASE SEE_IN(texts, gettext, texts), SEE_IN(texts, gettext, 0);
  CASE SEE_IN(texts, dgettext, 0, texts), SEE_IN(texts, dcgettext, "domain", texts, LC_MESSAGES);
  CASE for (int n = 0; n < 3; n++) SEE_IN(texts, ngettext, texts, texts + 5, n);
  CASE for (int n = 0; n < 3; n++) SEE_IN(texts, dngettext, "domain", texts, texts + 5, n);
  CASE for (int n = 0; n < 3; n++) SEE_IN(texts, dcngettext, 0, texts, texts + 5, n, LC_MESSAGES);
}
