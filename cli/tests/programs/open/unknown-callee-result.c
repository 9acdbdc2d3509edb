// expect: UNKNOWN
// run: --64 --spec ../unreach-call.prp --preset predicate
// output: could not be confirmed
void reach_error(void), *malloc(unsigned long);
struct device { int (*notify)(int); };
int main(void) {
  struct device *device = malloc(sizeof *device);
  if (device->notify && device->notify(1) == 7) reach_error();
}
