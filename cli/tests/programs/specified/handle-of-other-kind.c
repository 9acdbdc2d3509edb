// expect: UNKNOWN
// output: handle-of-other-kind.c:8
#include <iconv.h>
#include <locale.h>

int main(void) {
  locale_t locale = newlocale(LC_ALL_MASK, "C", 0);
  if (locale) iconv_close(locale);
}
