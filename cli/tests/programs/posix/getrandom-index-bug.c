// expect: FALSE
#include <sys/random.h>
static int counts[255];
int main(void) {
  unsigned char byte;
  if (getrandom(&byte, 1, 0) == 1) counts[byte]++;
}
