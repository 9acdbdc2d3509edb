// expect: FALSE
// output: scanf(WORD
// no-output: error[assertion]
// Each call writes one element beyond a member array.
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include <wchar.h>
#define N 5
#define TEXT "abcd"
#define WIDE L"abcd"
#define WORD "%4s"
size_t strlcpy(char *, const char *, size_t), strlcat(char *, const char *, size_t);
int __VERIFIER_nondet_int(void);
void reach_error(void);
struct { char name[4]; int admin; wchar_t wide[4]; int quota[4]; } u = {"ab", 0, L"ab"};
int main(void) {
  size_t length = strlen(u.name);
  switch (__VERIFIER_nondet_int()) {
  case 0: strcat(u.name, TEXT + 2); break;
  case 1: strncat(u.name, "cdefgh", N - 3); break;
  case 2: strcpy(u.name + 2, TEXT + 2); break;
  case 3: strcpy(&u.name[2], TEXT + 2); break;
  case 4: stpcpy(u.name, TEXT); break;
  case 5: strlcpy(u.name, TEXT, 9); break;
  case 6: strlcat(u.name, TEXT + 2, 9); break;
  case 7: sprintf(u.name, "%s", TEXT); break;
  case 8: sprintf(u.name + length, "%d", N == 4 ? 1 : 10); break;
  case 9: scanf(WORD, u.name); return 0;
  case 10: mempcpy(u.name, "abcde", N); break;
  case 11: memccpy(u.name, TEXT, 0, 9); break;
  case 12: memset((void *)u.name, 0, N); break;
  case 13: bzero(u.name, N); break;
  case 14: bcopy("abcde", u.name, N); break;
  case 15: swab("abcdef", u.name, N + 1); break;
  case 16: wmemset(u.wide, 0, N); break;
  case 17: wmemcpy(u.wide, L"abcde", N); break;
  case 18: wcscpy(u.wide, WIDE); break;
  case 19: wcsncpy(u.wide, L"a", N); break;
  case 20: wcscat(u.wide, WIDE + 2); break;
  case 21: wcsncat(u.wide, L"cdefgh", N - 3); break;
  case 22: swprintf(u.wide, N, L"a"); break;
  default: return 0;
  }
  reach_error();
}
