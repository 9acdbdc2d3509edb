// expect: FALSE
#include <assert.h>
#include <unistd.h>

int main(void) {
  alarm(60);
  assert(0);
}
