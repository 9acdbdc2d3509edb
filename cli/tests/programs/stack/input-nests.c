// expect: FALSE
// run: --confirm
// output: error[stack-overflow]: stack overflow (CWE-770)
// output: of a stack of 8 MiB
// output: /dev/zero | tr '\0' '('
// output: AddressSanitizer: stack-overflow
#include <stdio.h>

static unsigned counts[256];

static void group(void) {
  for (int c; (c = getchar()) != EOF && c != ')';) {
    counts[c]++;
    if (c == '(') group();
  }
}

int main(void) { group(); }
