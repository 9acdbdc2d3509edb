// expect: TRUE
#include <locale.h>

int main(void) {
  locale_t locale = newlocale(LC_ALL_MASK, "C", 0);
  if (locale) freelocale(locale);
}
