// expect: FALSE
#include <ctype.h>
#include <locale.h>
int main(void) {
  setlocale(LC_ALL, "");
  char counts[25] = {0};
  return counts[tolower('Z') - 'a'];
}
