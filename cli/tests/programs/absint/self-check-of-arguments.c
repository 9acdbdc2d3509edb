// expect: TRUE
// run: --self-check
// output: the self-check accepted
// The start-up code fills `argv`, whose elements are null until then.
#include <string.h>
int main(int argc, char **argv) {
  size_t all = 0;
  for (int i = 0; i < argc; i++)
    for (char **at = argv; *at; at++) all ^= strlen(*at);
  return all == 0;
}
