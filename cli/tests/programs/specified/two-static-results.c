// expect: UNKNOWN
// run: --preset bmc --checks assertions
// output: it depends on what is not modelled
// Each of the two functions has a buffer of its own, and overwrites it.
#include <assert.h>
#include <netdb.h>

int main(void) {
  struct protoent *by_name = getprotobyname("tcp"), *by_number = getprotobynumber(6);
  if (!by_name || !by_number || by_name == by_number) return 0;
  int first = by_name->p_proto, second = by_number->p_proto;
  if (!getprotobyname("udp")) return 0;
  int has_changed = by_name->p_proto != first;
  if (by_number->p_proto != second || !getprotobynumber(17)) return 0;
  int have_both_changed = has_changed && by_number->p_proto != second;
  assert(!have_both_changed);
}
