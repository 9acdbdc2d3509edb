// expect: FALSE
// run: --spec ../unreach-call.prp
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
      device->done = 0;
      *device->buffer = 1;
      if (device->done) continue;
    }
    if (device) locked = 0;
  }
}
