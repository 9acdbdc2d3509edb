// expect: UNKNOWN
// run: --checks default,leaks --steplimit 100M
// output: keeps a pointer that it is given
#include <stdint.h>
#include <stdlib.h>
struct job { char *data; };
unsigned char choice(void);
void adopt(const char *data), queue(const struct job *job), copy(struct job job), tag(uintptr_t tag);
int main(void) {
  struct job job = {malloc(choice())};
  switch (choice()) {
  case 0: adopt(job.data); break;
  case 1: queue(&job); break;
  case 2: copy(job); break;
  default: tag((uintptr_t)job.data);
  }
}
