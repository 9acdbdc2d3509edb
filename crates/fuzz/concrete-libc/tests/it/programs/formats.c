#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static int format(char *to, size_t size, const char *text, ...) {
  va_list list, copy;
  va_start(list, text);
  va_copy(copy, list);
  int length = vsnprintf(NULL, 0, text, copy);
  vsnprintf(to, size, text, list);
  va_end(copy);
  va_end(list);
  return length;
}

int main(void) {
  char text[32], *made;
  int count, a, b, c;
  double real;
  printf("[%5d|%-5d|%05d|%+d|% d|%.3d|%.0d]\n", 42, 42, -42, 42, 42, 7, 0);
  printf("[%#x|%#o|%X|%hhd|%hu|%ld|%llu|%zu]\n", 255, 8, 0xabc, 300, -1, LONG_MIN, ULLONG_MAX, sizeof text);
  printf("[%*d|%-*d|%.*s|%10.2s|%c|%%]%n\n", -4, 1, 3, 2, 3, "abcdef", "xyz", 'q', &count);
  printf("%d %2$s %1$d\n" + 3, count, "swapped");
  printf("[%f|%.0f|%10.3e|%g|%g|%#g|%a]\n", 1.5, 2.5, 12345.678, 0.0001, 1e20, 1.0, 0.75);
  printf("[%f|%F|%5.1f|%p]\n", INFINITY, NAN, -0.04, NULL);
  errno = ENOENT;
  printf("%m\n");
  count = format(text, 8, "%s-%d-%.1f", "long", 12345, 2.25);
  printf("%d %s\n", count, text);
  count = asprintf(&made, "%03d%s", 5, "x");
  printf("%d %s\n", count, made);

  count = scanf("%d %i %d %lf %3s", &a, &b, &c, &real, text);
  printf("%d: %d %d %d %g %s\n", count, a, b, c, real, text);
  count = scanf("%*[^\n] %[a-z]%n", text, &a);
  printf("%d: %s %d\n", count, text, a);
  printf("%d\n", scanf("%d", &a));
  printf("%d %d\n", sscanf("", "%d", &a), sscanf("x", "%d", &a));
  count = sscanf("12345,ab", "%2d%d,%c", &a, &b, text);
  printf("%d: %d %d %c\n", count, a, b, text[0]);
  count = sscanf("  key = value", "%ms = %[^e]", &made, text);
  printf("%d: %s %s\n", count, made, text);
  return 3;
}
