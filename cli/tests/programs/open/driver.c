// expect: TRUE
// run: --spec ../unreach-call.prp
// run: --spec ../unreach-call.prp --preset predicate-bam
// output: modifies no program state
void reach_error(void);
struct device { char *buffer; char done; } *__find_device(void);
int next_event(void);
int locked;
int main(void) {
  while (next_event()) {
    if (locked) reach_error();
    locked = 1;
    struct device *device = __find_device();
    if (device) {
      *device->buffer = 1;
      device->done = 0;
      if (device->done) continue;
    }
    locked = 0;
  }
}
