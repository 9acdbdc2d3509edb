// expect: TRUE
#include <assert.h>
#include <ctype.h>
#include <locale.h>
#include <stdlib.h>
int main(void) {
  setlocale(LC_ALL, NULL);
  assert(!isalpha(0xe4) && atof("1.5") == 1.5);
}
