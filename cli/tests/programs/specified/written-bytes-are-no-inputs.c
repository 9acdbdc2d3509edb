// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: memory that 'uname' writes
#include <assert.h>
#include <sys/utsname.h>
int main(void) {
  struct utsname system;
  uname(&system);
  assert(system.sysname[0] != 'X');
}
