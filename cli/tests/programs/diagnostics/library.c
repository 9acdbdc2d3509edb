// expect: FALSE
// run: --confirm --self-check
// output: Confirmed:
// output: accepted by the self-check
// no-output: Not confirmed
// output: of `name` (4 bytes)
// output: in this call
// no-output: value = 
#include <string.h>
void fill(char *to) { strcpy(to, "too long"); }
int main(void) {
  char name[4];
  fill(name);
}
