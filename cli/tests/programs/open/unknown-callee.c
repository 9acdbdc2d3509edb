// expect: TRUE
// run: --64 --spec ../unreach-call.prp
// run: --64 --spec ../unreach-call.prp --preset predicate-bam
// run: --64 --spec ../unreach-call.prp --preset bmc
// output: points to a function without a body
// The device's function is unknown. The table shares no object with it, so it is not `unlock`.
void reach_error(void), *malloc(unsigned long);
struct device { int (*notify)(int); };
int is_locked;
void unlock(double delay) { is_locked = 0; }
void (*table[])(double) = {unlock};
int main(void) {
  struct device *device = malloc(sizeof *device);
  is_locked = 1;
  if (device->notify) device->notify(1);
  if (!is_locked) reach_error();
}
