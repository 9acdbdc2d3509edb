// expect: FALSE
#include <stdio.h>
int main(void) {
  char word[4];
  return sscanf("abcdefg", "%s", word);
}
