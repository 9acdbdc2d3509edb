// expect: FALSE
// output: null pointer dereference
#include <stdlib.h>
int main(void) {
  *(int *)malloc(sizeof(int)) = 1;
}
