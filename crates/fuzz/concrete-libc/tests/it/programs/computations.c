#include <ctype.h>
#include <errno.h>
#include <libgen.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <wchar.h>

static int ascending(const void *one, const void *other) { return *(const int *)one % 10 - *(const int *)other % 10; }

static void strings(void) {
  char text[24] = "a,,b c", *rest = text, path[] = "/usr/lib/", *end;
  for (char *field; (field = strsep(&rest, ","));) printf("<%s>", field);
  strcpy(text, " one  two");
  for (char *word = strtok(text, " "); word; word = strtok(NULL, " ")) printf("<%s>", word);
  strncpy(text, "abc", 6);
  strncat(text, "defgh", 2);
  memmove(text + 1, text, 6);
  printf("\n%s %zu %zu %s %s\n", text, strspn(text, "ab"), strcspn(text, "e"), strstr(text, "cd"), strrchr(text, 'a'));
  printf("%d %d %s %s\n", strcasecmp("Ab", "aB"), strncmp("ab", "ac", 9) < 0, strndup("abcdef", 2), strerror(EACCES));
  printf("%s ", basename(path));
  puts(dirname(path));
  for (int c = -1; c < 256; c += 7) printf("%d%d%d%c", !!isalpha(c), !!ispunct(c), !!isspace(c), isprint(c) ? toupper(c) : '.');
  const char *numbers[] = {" -0x1Fz", "077", "99999999999999999999", "-", "1e3x", "0x"};
  for (int i = 0; i < 6; i++) {
    errno = 0;
    long whole = strtol(numbers[i], &end, 0);
    printf("\n%ld %s %d", whole, end, errno);
    double real = strtod(numbers[i], &end);
    printf(" %g %s %lu", real, end, strtoul(numbers[i], NULL, 10));
  }
}

#define ERRNO_OF(call) (errno = 0, real = (call), printf("%d ", errno))

static void errors(double minus_one) {
  volatile double real;
  ERRNO_OF(sqrt(minus_one));
  ERRNO_OF(exp(1000 * minus_one));
  ERRNO_OF(log(1 + minus_one));
  ERRNO_OF(strtof("1e39", NULL));
  ERRNO_OF(strtod("1e39", NULL));
  ERRNO_OF(strtod("0xep99999", NULL));
}

int main(void) {
  wchar_t wide[8];
  wcscat(wcscpy(wide, L"ab"), L"cd");
  printf("%d %td\n", wcscmp(wide, L"abc") > 0, wcschr(wide, 'd') - wide);
  errors(-1);
  strings();
  int values[] = {31, 12, 41, 5, 22, 10}, key = 5, exponent;
  qsort(values, 6, sizeof *values, ascending);
  for (int i = 0; i < 6; i++) printf("%d ", values[i]);
  printf("%td\n", (int *)bsearch(&key, values, 6, sizeof key, ascending) - values);
  srand(7);
  for (int i = 0; i < 3; i++) printf("%d ", rand());
  double fraction = frexp(48.0, &exponent);
  printf("%.17g %g %g %g %d\n", sin(1.0), pow(2, 0.5), fmod(7, 2.5), fraction, exponent);
  time_t moment = 951782400;
  char date[64];
  strftime(date, sizeof date, "%a %F %T %j", gmtime(&moment));
  printf("%s %s", date, asctime(gmtime(&moment)));
  struct tm parts = {.tm_year = 99, .tm_mon = 13, .tm_mday = 30};
  printf("%ld ", (long)timegm(&parts));
  printf("%d %d\n", parts.tm_mon, parts.tm_mday);
}
